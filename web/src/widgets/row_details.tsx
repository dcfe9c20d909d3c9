// All values of one row, with headers as a list and bodies as text.
import { inert } from '../lib/logs/line.ts';
import { objectIn } from '../lib/pxl/json.ts';
import { cellOf, exactText, isTime, traceOf, type Column, type Value } from '../lib/pxl/table.ts';
import { Ico } from '../parts/icon.tsx';
import { copy } from '../state/toast.ts';
import { href } from '../state/url.ts';
import { CellText } from './links.tsx';
import type { OpenRow } from './table.tsx';

const INLINE_CHARACTERS_MAX = 36,
  RESTRICTED = '<restricted>';

const isBlock = (c: Column, value: Value | undefined): boolean =>
  typeof value === 'string' &&
  value !== '' &&
  c.semantic === 'ST_NONE' &&
  (/(headers|body)$/.test(c.name) || value.length > INLINE_CHARACTERS_MAX);

export function RowDetails({ columns, row, onClose }: OpenRow & { onClose: () => void }) {
  const trace = traceOf(columns, row),
    fields = columns.map((column, i) => ({ column, value: row[i] })),
    asJson = (): string =>
      JSON.stringify(Object.fromEntries(fields.map((f) => [f.column.name, f.value])), null, 2);
  return (
    <>
      <div class="sec-h drawer-h">
        <span class="grow">Row details</span>
        {trace && (
          <a class="ctl sm" href={href(`/traces/${trace.trace}`, { sel: trace.span })}>
            <Ico n="traces" s />
            Open trace
          </a>
        )}
        <button type="button" class="ctl sm" onClick={() => copy(inert(asJson()), 'Row')}>
          <Ico n="copy" s />
          Copy JSON
        </button>
        <button
          type="button"
          class="ctl sm ghost icon"
          aria-label="Close details"
          onClick={onClose}
        >
          <Ico n="x" s />
        </button>
      </div>
      <div class="drawer-b px-details">
        <dl class="prs">
          {fields
            .filter((f) => !isBlock(f.column, f.value))
            .map(({ column, value }) => (
              <div key={column.name}>
                <dt class="mono">{column.name}</dt>
                <dd title={exactText(column, value)}>
                  {isTime(column) ? (
                    exactText(column, value)
                  ) : (
                    <CellText cell={cellOf(column, value, 0)} />
                  )}
                </dd>
              </div>
            ))}
        </dl>
        {fields
          .filter((f) => isBlock(f.column, f.value))
          .map(({ column, value }) => (
            <div key={column.name}>
              <h3 class="label">{column.name}</h3>
              <Block name={column.name} text={String(value)} />
            </div>
          ))}
      </div>
    </>
  );
}

/** Bodies are shown as captured: parsing JSON to indent it would round its large numbers. */
function Block({ name, text }: { name: string; text: string }) {
  if (text === RESTRICTED)
    return (
      <p class="faint small">
        Restricted. Reading captured payloads requires a separate permission.
      </p>
    );
  const headers = name.endsWith('headers') && objectIn(text);
  if (!headers) return <pre class="mono">{inert(text)}</pre>;
  return (
    <dl class="prs">
      {Object.entries(headers).map(([key, value]) => (
        <div key={key}>
          <dt class="mono" title={inert(key)}>
            {inert(key)}
          </dt>
          <dd>{inert(typeof value === 'string' ? value : JSON.stringify(value))}</dd>
        </div>
      ))}
    </dl>
  );
}
