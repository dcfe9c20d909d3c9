// Named OTLP receivers. Header values are write-only: they can be replaced, but never read.
import { useState } from 'preact/hooks';
import {
  deleteDestination,
  listDestinations,
  saveDestination,
  type Destination,
} from '../../api/schedules.ts';
import { can } from '../../api/session.ts';
import { inert } from '../../lib/logs/line.ts';
import { Ask, Fld } from '../../parts/ask.tsx';
import { Check } from '../../parts/check.tsx';
import { Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { ResourceSource } from '../../parts/resource_source.tsx';
import { SecretHeaders, type Header } from '../../parts/secrets.tsx';
import { useAsk } from '../../state/live.ts';

type Dialog = { edit: Destination | null } | { remove: string };

export function Destinations() {
  const [turn, setTurn] = useState(0),
    [dialog, setDialog] = useState<Dialog | null>(null),
    l = useAsk(listDestinations, [turn]).value,
    may = can('destinations.write'),
    close = (): void => setDialog(null),
    reload = (): void => setTurn(turn + 1);
  const action = (verb: string, d: Destination, opens: Dialog) => (
    <button
      type="button"
      class="ctl sm ghost"
      aria-label={`${verb} ${inert(d.name)}`}
      onClick={() => setDialog(opens)}
    >
      {verb}
    </button>
  );
  return (
    <section class="panel oh" aria-label="Destinations">
      <header>
        <h2>Destinations</h2>
        <span class="sub">OTLP/HTTP receivers that schedules can export to</span>
        {may && (
          <span class="r">
            <button type="button" class="ctl sm" onClick={() => setDialog({ edit: null })}>
              <Ico n="add" s />
              Add destination
            </button>
          </span>
        )}
      </header>
      <Panel l={l} what="the destinations" rows={1} again={reload}>
        {(destinations) =>
          destinations.length ? (
            <div class="tx">
              <table class="tbl cards-s registry">
                <thead>
                  <tr>
                    <th scope="col">Name</th>
                    <th scope="col">URL</th>
                    <th scope="col">Secret headers</th>
                    <th scope="col">
                      <span class="vh">Actions</span>
                    </th>
                  </tr>
                </thead>
                <tbody>
                  {destinations.map((d) => (
                    <tr key={d.name}>
                      <td class="name">{inert(d.name)}</td>
                      <td class="rest">{inert(d.url)}</td>
                      <td data-head="Secret headers">{inert(d.header_names.join(', '))}</td>
                      <td class="num">
                        {may && action('Edit', d, { edit: d })}
                        {may && action('Delete', d, { remove: d.name })}
                      </td>
                    </tr>
                  ))}
                </tbody>
              </table>
            </div>
          ) : (
            <p class="note">Without a destination, schedules export to Belfry’s own stores.</p>
          )
        }
      </Panel>
      {dialog && 'edit' in dialog && (
        <DestinationForm
          before={dialog.edit}
          taken={l.data?.map((d) => d.name) ?? []}
          onClose={close}
          onSaved={reload}
        />
      )}
      {dialog && 'remove' in dialog && (
        <Ask
          title="Delete this destination?"
          verb="Delete destination"
          danger
          onClose={close}
          run={() => deleteDestination(dialog.remove).then(reload)}
        >
          <p class="dim break">{inert(dialog.remove)} and its secret headers are deleted.</p>
        </Ask>
      )}
    </section>
  );
}

function DestinationForm({
  before,
  taken,
  onClose,
  onSaved,
}: {
  before: Destination | null;
  taken: readonly string[];
  onClose: () => void;
  onSaved: () => void;
}) {
  const stored = before?.header_names ?? [],
    [name, setName] = useState(before?.name ?? ''),
    [url, setUrl] = useState(before?.url ?? ''),
    [replace, setReplace] = useState(false),
    [headers, setHeaders] = useState(stored.map((header): Header => [header, ''])),
    // Stored secrets must not reach another server.
    moved = url.trim() !== before?.url,
    keeps = stored.length > 0 && !replace && !moved,
    filled = headers.filter(([header, value]) => header || value),
    nameProblem =
      !before && taken.includes(name)
        ? 'A destination already has this name.'
        : /[^\w.-]|^\.\.?$/.test(name) && 'Use letters, digits and _ - . only.';
  return (
    <Ask
      title={before ? 'Edit destination' : 'Add destination'}
      verb="Save"
      ready={!!name && !nameProblem && !!url.trim() && (keeps || filled.flat().every(Boolean))}
      onClose={onClose}
      run={() =>
        saveDestination(name, url.trim(), keeps ? undefined : Object.fromEntries(filled)).then(
          onSaved,
        )
      }
    >
      <Fld label="Name" hint={nameProblem && <span class="c-warn">{nameProblem}</span>}>
        <input
          class="inp"
          value={name}
          disabled={!!before}
          onInput={(e) => setName(e.currentTarget.value.trim())}
        />
      </Fld>
      <Fld label="Base URL" hint="Belfry appends /v1/metrics and /v1/traces.">
        <input
          class="inp"
          value={url}
          autocomplete="off"
          spellcheck={false}
          onInput={(e) => setUrl(e.currentTarget.value)}
        />
      </Fld>
      {stored.length > 0 && (
        <Check checked={!keeps} disabled={moved} onChange={setReplace}>
          Replace the stored headers{moved && ' (required when the URL changes)'}
        </Check>
      )}
      {!keeps && <SecretHeaders label="Secret headers" headers={headers} onChange={setHeaders} />}
      {before && <ResourceSource kind="pxl_destination" name={before.name} />}
    </Ask>
  );
}
