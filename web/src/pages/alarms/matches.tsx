// What a condition matches now: how many series, which alarms, in which state each would be.
import type { Check } from '../../api/definitions.ts';
import { forText, shortOf, WORD } from '../../lib/alarm_words.ts';
import { fmt, plural, type Unit } from '../../lib/units.ts';
import { Empty, Fault } from '../../parts/empty.tsx';
import { Glyph } from '../../parts/state.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import type { Loaded } from '../../state/live.ts';

export function Matches({
  l,
  empty,
  match,
  unit,
}: {
  l: Loaded<Check>;
  empty: boolean;
  match: readonly string[];
  unit: Unit;
}) {
  const c = l.data;
  return (
    <section class="panel oh" aria-labelledby="mt">
      <header>
        <h2 id="mt">Current matches</h2>
        <span class="sub" role="status">
          {c?.valid
            ? `${plural(c.matching_series, 'series', 'series')}, ${plural(c.alarms, 'alarm')}${match.length ? `, one per ${match.join(' and ')}` : ''}`
            : ''}
        </span>
      </header>
      {empty ? (
        <Empty icon="metrics" title="No condition yet">
          Enter a query and a threshold, or choose an indicator.
        </Empty>
      ) : l.error ? (
        <Fault l={l} what="the matching series" />
      ) : !c ? (
        <Waiting rows={3} what="the matching series" sinceMs={l.sinceMs} />
      ) : !c.valid ? (
        <Empty icon="alert" title="The condition is incomplete or invalid">
          {c.error?.message}
        </Empty>
      ) : !c.preview.length ? (
        <Empty icon="clock" title="No matching series">
          You can still save the definition. An alarm appears when a series matches.
        </Empty>
      ) : (
        <table class="tbl fixed mt">
          <thead>
            <tr>
              <th scope="col">Labels</th>
              <th scope="col" class="num mv">
                Value
              </th>
              <th scope="col" class="ms">
                State
              </th>
            </tr>
          </thead>
          <tbody>
            {c.preview.map((p, i) => (
              <tr key={i}>
                <td class="cut" title={forText(p.labels)}>
                  {forText(p.labels) || 'all series combined'}
                </td>
                <td class="num">{p.value == null ? '–' : fmt(p.value, unit)}</td>
                <td>
                  <span class="st">
                    <Glyph s={shortOf(p.state)} />
                    <span class={p.state === 'ALARM' ? 'c-alarm' : 'dim'}>{WORD[p.state]}</span>
                  </span>
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {c && c.alarms > c.preview.length && c.preview.length > 0 && (
        <p class="note">
          Showing {c.preview.length} of {plural(c.alarms, 'alarm')}.
        </p>
      )}
    </section>
  );
}
