// The condition of an alarm: in words and as text, which are the same thing.
import { isDenied } from '../../api/session.ts';
import { useState } from 'preact/hooks';
import type { AlarmDetail } from '../../api/alarms.ts';
import type { Definition, Monitor, NoData, Part } from '../../api/definitions.ts';
import {
  functionWord,
  isBurnRate,
  opWord,
  partsText,
  plainNumber,
  owningMonitor,
} from '../../lib/alarm_words.ts';
import { splitCondition } from '../../lib/parse/condition.ts';
import { tokenizeMonasca } from '../../lib/parse/monasca.ts';
import { lasted } from '../../lib/timespec.ts';
import { fmt, unitFromName, whole } from '../../lib/units.ts';
import { Painted } from '../../parts/promql_field.tsx';
import { Seg } from '../../parts/seg.tsx';
import { Chip } from '../../parts/state.tsx';
import { href } from '../../state/url.ts';
import { anomalyCondition } from './anomaly_settings.ts';

export const NO_DATA: readonly (readonly [NoData, string])[] = [
  ['undetermined', 'NO DATA'],
  ['keep', 'unchanged'],
  ['ok', 'OK'],
  ['alarm', 'FIRING'],
];

/** A number a limit shows: with its unit where the name tells one. */
export const limitText = (metric: string, v: number): string => {
  const u = unitFromName(metric);
  return u === 'count' || u === 'none' ? plainNumber(v) : fmt(v, u);
};

export const MonascaText = ({ text }: { text: string }) => (
  <code class="ed mono expr-t">
    {tokenizeMonasca(text).map((t, i) =>
      t.kind ? (
        <span key={i} class={t.kind}>
          {t.text}
        </span>
      ) : (
        t.text
      ),
    )}
  </code>
);
const W = ({ children }: { children: string }) => <b class="wbox">{children}</b>;

export const PartWords = ({ p }: { p: Part }) => (
  <span class="expr">
    {p.join && <b class="small">{p.join}</b>}
    {p.function && (
      <>
        the <W>{functionWord(p.function)}</W> of
      </>
    )}{' '}
    <b class="wbox mono">{p.metric}</b>
    {Object.keys(p.dimensions).length > 0 && (
      <>
        {' '}
        where{' '}
        {Object.entries(p.dimensions).map(([k, v]) => (
          <Chip key={k} k={k + '='} v={v} on />
        ))}
      </>
    )}{' '}
    is <W>{opWord(p.op)}</W>{' '}
    <b class="wbox" title={plainNumber(p.threshold)}>
      {limitText(p.metric, p.threshold)}
    </b>
    {p.period_s > 0 && p.function.toLowerCase() !== 'last' && (
      <>
        {' '}
        for <W>{String(Math.max(1, p.times))}</W> {p.times > 1 ? 'periods' : 'period'} of{' '}
        <W>{`${p.period_s} s`}</W>
      </>
    )}
    {p.deterministic && <span class="faint small">no data is OK</span>}
  </span>
);

export function Words({
  d,
}: {
  d: Pick<Definition, 'language' | 'expression' | 'parts' | 'for_ms' | 'condition'>;
}) {
  if (d.condition) return <p class="break">{d.condition}</p>;
  if (d.parts?.length && (d.language === 'monasca' || d.parts.every((p) => p.metric)))
    return (
      <div class={'words' + (d.language !== 'monasca' ? ' row' : '')}>
        {d.parts.map((p, i) => (
          <PartWords key={i} p={p} />
        ))}
        {d.language !== 'monasca' && (
          <span class="small dim">{d.for_ms ? `for ${lasted(d.for_ms)}` : 'immediately'}</span>
        )}
      </div>
    );
  const c = d.language !== 'monasca' ? splitCondition(d.expression) : null;
  return (
    <div class="words">
      <span class="expr">
        {c ? (
          <>
            <code class="mono wbox break">
              <Painted text={c.query} />
            </code>{' '}
            is <W>{opWord(c.op)}</W> <W>{plainNumber(c.threshold)}</W>
          </>
        ) : (
          <code class="mono wbox break">
            <Painted text={d.expression} />
          </code>
        )}{' '}
        {d.for_ms ? (
          <>
            for <W>{lasted(d.for_ms)}</W>
          </>
        ) : (
          'immediately'
        )}
      </span>
    </div>
  );
}

export function RingsWhen({ d, monitor }: { d: AlarmDetail; monitor?: Monitor | null }) {
  const [as, setAs] = useState<'words' | 'text'>('words'),
    def = d.definition;
  if (!def)
    return (
      <section class="panel" aria-labelledby="rw">
        <header>
          <h2 id="rw">Condition</h2>
          <span class="sub">
            {d.alarm.source === 'outside' || d.alarm.source === 'alertmanager'
              ? 'evaluated by the external sender'
              : `defined by its ${d.alarm.source || 'rule'}`}
          </span>
        </header>
        <p class="pbox small dim break">
          {d.alarm.reason || d.alarm.description || 'The condition is defined outside this page.'}
          {/rule/.test(d.alarm.source) && (
            <>
              {' '}
              <a class="link" href={href('/rules', { q: d.alarm.name })}>
                Rules
              </a>
            </>
          )}
        </p>
      </section>
    );
  return (
    <section class="panel" aria-labelledby="rw">
      <header>
        <h2 id="rw">Condition</h2>
        <span class="sub">the summary and the expression show the same condition</span>
        <span class="r">
          <Seg
            label="Display mode"
            value={as}
            options={
              [
                ['words', 'Summary'],
                ['text', 'Expression'],
              ] as const
            }
            onPick={setAs}
          />
          <a class="link small" href={href(`/alarms/definitions/${encodeURIComponent(def.id)}`)}>
            {isDenied('alarms.write') ? 'Definition' : 'Edit'}
          </a>
        </span>
      </header>
      <div class="pbox rw">
        {as === 'words' &&
          (monitor && owningMonitor(def) ? (
            <p class="break">
              {anomalyCondition(monitor)} Query: <code class="mono">{monitor.query}</code>
            </p>
          ) : (
            <Words d={isBurnRate(def) ? { ...def, condition: def.description } : def} />
          ))}
        {(as === 'text' || def.language === 'monasca') && (
          <pre class="expr-p">
            {def.language === 'monasca' ? (
              <MonascaText text={def.expression || (def.parts ? partsText(def.parts) : '')} />
            ) : (
              <code class="ed mono expr-t">
                <Painted text={def.expression} />
              </code>
            )}
          </pre>
        )}
        <div class="prow small">
          <span class="dim">
            One alarm {def.match_by.length || def.language !== 'monasca' ? 'per' : 'for all'}
          </span>
          {def.match_by.map((m) => (
            <Chip key={m} v={m} />
          ))}
          {def.match_by.length === 0 && (
            <span>{def.language !== 'monasca' ? 'series' : 'series combined'}</span>
          )}
          <span class="faint">
            {whole(d.siblings.total)} total, {whole(d.siblings.ringing)} firing
          </span>
          <span class="grow" />
          {def.for_ms > 0 && <span class="dim">pending period {lasted(def.for_ms)}</span>}
          {!(def.indicator && def.ready_made) && (
            <span class="dim">
              On no data:{' '}
              <b>
                {def.language === 'monasca' && def.parts?.every((p) => p.deterministic)
                  ? 'OK'
                  : (NO_DATA.find(([k]) => k === def.no_data)?.[1] ?? def.no_data)}
              </b>
            </span>
          )}
        </div>
      </div>
    </section>
  );
}
