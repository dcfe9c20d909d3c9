// What the lines have in common: each pattern with how often it was logged when. A click shows its lines.
import { patternsOf } from '../../api/logs.ts';
import { levelGroup, shownOf } from '../../lib/logs/line.ts';
import { fullTime, type Range } from '../../lib/timespec.ts';
import { fmt, whole } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Spark } from '../../parts/spark.tsx';
import { useAsk } from '../../state/live.ts';
import { setParams } from '../../state/url.ts';

const COLOUR = { error: 'c-alarm', warn: 'c-warn', info: 'c-quiet', debug: 'c-quiet' };

const GAP = '<_>';
/** As its lines are shown: of JSON the message first. A gap in the place of a number is no JSON. */
function readable(pattern: string): string {
  const text = pattern.startsWith('{')
      ? pattern.replace(/(?<=[:,[])<_>(?=[,}\]])/g, `"${GAP}"`)
      : pattern,
    { message, fields } = shownOf({ timeNs: '', timeMs: 0, text, stream: {}, sent: {}, read: {} });
  return [message, ...fields.map(([k, v]) => `${k}=${v}`)].join(' ');
}

export default function Patterns({
  query,
  range: r,
  stepMs,
}: {
  query: string;
  range: Range;
  stepMs: number;
}) {
  const l = useAsk(
    (s) => patternsOf(query, r, stepMs, s),
    [query, r.fromMs, r.toMs, stepMs],
    query,
  ).value;
  return (
    <div class="tr-list">
      <Panel l={l} what="patterns" rows={10}>
        {({ patterns, completeFromMs }) =>
          patterns.length ? (
            <>
              {completeFromMs > r.fromMs + stepMs && (
                <p class="note">
                  Based on lines since {fullTime(completeFromMs)}. Add a filter or narrow the time
                  range to cover the rest.
                </p>
              )}
              <table class="tbl lg-p">
                <caption class="vh">Patterns, most frequent first</caption>
                <thead>
                  <tr>
                    <th scope="col" class="num">
                      Lines
                    </th>
                    <th scope="col" class="hide-s">
                      Trend
                    </th>
                    <th scope="col">Level</th>
                    <th scope="col">Pattern</th>
                  </tr>
                </thead>
                <tbody>
                  {patterns.map((p) => (
                    <tr key={p.level + p.text}>
                      <td class="num" title={whole(p.lines)}>
                        {fmt(p.lines)}
                      </td>
                      <td class="hide-s">
                        <Spark v={p.counts} w={96} h={18} c={COLOUR[levelGroup(p.level)]} />
                      </td>
                      <td class={'lv ' + levelGroup(p.level)}>{p.level}</td>
                      <td>
                        <button
                          type="button"
                          class="mono"
                          title="Show matching lines"
                          onClick={() =>
                            setParams({
                              q: `${query} |> ${JSON.stringify(p.text)}`,
                              w: undefined,
                              view: undefined,
                              sel: undefined,
                            })
                          }
                        >
                          {readable(p.text)
                            .split(GAP)
                            .flatMap((part, i) =>
                              i
                                ? [
                                    <i key={i} class="lg-gap">
                                      …
                                    </i>,
                                    part,
                                  ]
                                : [part],
                            )}
                        </button>
                      </td>
                    </tr>
                  ))}
                </tbody>
              </table>
            </>
          ) : (
            <Empty icon="logs" title="No matching logs in this time range" />
          )
        }
      </Panel>
    </div>
  );
}
