// The shards of a server in sharded mode: owner, consumer lag and last checkpoint.
import type { Shard, ShardStatus } from '../../api/nodes.ts';
import { ago } from '../../lib/timespec.ts';
import { fmt, plural } from '../../lib/units.ts';
import { Glyph, type State } from '../../parts/state.tsx';
import { narrow } from '../../state/theme.ts';
import { serverNow } from '../../state/time.ts';

const isServed = (s: Shard): boolean => s.state === 'serving' || s.state === 'moving';
const stateOf = (s: Shard): State =>
  s.state === 'opening' ? 'undet' : isServed(s) && !s.error ? 'ok' : 'alarm';
const orDash = (value: number | undefined, show: (value: number) => string): string =>
  value === undefined ? '–' : show(value);
const size = (bytes: number): string => fmt(bytes, 'bytes_si');

const COLUMNS: [title: string, show: (s: Shard) => string][] = [
  ['Owner', (s) => orDash(s.node, (node) => `${s.owner} (node ${node})`)],
  [
    'Standby',
    ({ reader, state }) =>
      reader && state !== 'moving'
        ? `${reader.name} (${reader.state === 'serving' ? 'ready' : reader.state})`
        : '–',
  ],
  ['Consumer lag', (s) => orDash(s.lag_records, (n) => (n ? plural(n, 'record') : 'none'))],
  [
    'Last checkpoint',
    (s) => orDash(s.checkpoint_age_ms, (ms) => ago(serverNow() - ms, serverNow())),
  ],
  ['In bucket', (s) => orDash(s.stored_bytes, size)],
  ['Cached', (s) => orDash(s.cached_bytes, size)],
];

const Title = ({ s }: { s: Shard }) => (
  <>
    <span class="nd">
      <Glyph s={stateOf(s)} />
      Shard {s.shard}{' '}
      <span class="dim">
        {s.state === 'moving' ? `moving, served by ${s.reader?.name}` : s.state}
      </span>
    </span>
    {s.error && <span class="blk small c-warn break">{s.error}</span>}
  </>
);

const listOf = (all: ShardStatus): Shard[] =>
  all.adopted ? [...all.shards, { ...all.adopted, shard: 'adopted' }] : all.shards;

export const areShardsDegraded = (all: ShardStatus): boolean =>
  all.problems.length > 0 || listOf(all).some((s) => stateOf(s) !== 'ok');

export function Shards({ all }: { all: ShardStatus }) {
  const shards = listOf(all),
    columns = COLUMNS.filter(
      ([title, show]) => title !== 'Standby' || shards.some((s) => show(s) !== '–'),
    );
  return (
    <section class="panel oh" aria-labelledby="shards">
      <header>
        <h2 id="shards">Shards</h2>
        <span class="sub">
          {shards.filter(isServed).length} of {shards.length} serving
        </span>
      </header>
      {all.problems.map((problem) => (
        <p class="pbox c-warn break" key={problem}>
          {problem}
        </p>
      ))}
      {narrow.value ? (
        <div class="cards">
          {shards.map((s) => (
            <div class="card" key={s.shard}>
              <Title s={s} />
              {columns.map(([title, show]) => (
                <div class="small dim" key={title}>
                  {title}: {show(s)}
                </div>
              ))}
            </div>
          ))}
        </div>
      ) : (
        <table class="tbl nodes-t">
          <thead>
            <tr>
              <th scope="col">Shard</th>
              {columns.map(([title]) => (
                <th scope="col" key={title}>
                  {title}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {shards.map((s) => (
              <tr key={s.shard}>
                <td>
                  <Title s={s} />
                </td>
                {columns.map(([title, show]) => (
                  <td key={title}>{show(s)}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </section>
  );
}
