// The queue: topics, who reads them and how far behind he is, and a look into the newest records of one.
import { getQueue, type Group, type OpenTransaction, type Topic } from '../../api/queue.ts';
import { ago, fullTime } from '../../lib/timespec.ts';
import { fmt, plural, whole } from '../../lib/units.ts';
import { Copyable } from '../../parts/copyable.tsx';
import { Empty, Fault } from '../../parts/empty.tsx';
import { Mid } from '../../parts/mid.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { usePoll } from '../../state/live.ts';
import { now, refreshMs } from '../../state/time.ts';
import { href, place } from '../../state/url.ts';
import { TopicPage } from './topic.tsx';

const recordsOf = (t: Topic): number => t.partitions.reduce((sum, p) => sum + p.end - p.begin, 0);

export default function QueuePage() {
  const name = decodeURIComponent(place.value.path.split('/')[2] ?? ''),
    l = usePoll(getQueue, Math.max(1000, refreshMs.value)).value,
    d = l.data,
    topic = d?.topics.find((t) => t.name === name);
  if (name && (!d || topic))
    return <TopicPage name={name} topic={topic} groups={d?.groups ?? []} />;
  return (
    <div class="page">
      <div class="head">
        <h1>Queue</h1>
        <span class="sub" role="status">
          {d && summary(d.topics, d.groups)}
          {name && d ? ` Topic ${name} not found.` : ''}
          {d && l.error ? ` Refresh failed: ${l.error}` : ''}
        </span>
      </div>
      {!d ? (
        <section class="panel">
          {l.error ? (
            <Fault l={l} what="the queue" />
          ) : (
            <Waiting rows={6} what="the topics" sinceMs={l.sinceMs} />
          )}
        </section>
      ) : (
        <>
          {d.topics.every((t) => t.read_only) && <Example />}
          {d.topics.length > 0 && <Topics topics={d.topics} groups={d.groups} />}
          {d.groups.length > 0 && <Groups groups={d.groups} />}
          {d.transactions.length > 0 && <Transactions rows={d.transactions} />}
        </>
      )}
    </div>
  );
}

const Example = () => (
  <section class="panel">
    <Empty icon="queue" title="No user topics yet">
      Produce with any Kafka client. The first record creates the topic:
    </Empty>
    <div class="pbox">
      <Copyable
        what="Example"
        text={
          'echo hello | kcat -b 127.0.0.1:9092 -t orders -P\necho hello | belfry queue produce orders'
        }
      />
    </div>
  </section>
);

const summary = (topics: Topic[], groups: Group[]): string => {
  const behind = groups.reduce((sum, g) => sum + g.lag, 0);
  return topics.length
    ? `${plural(topics.length, 'topic')}, ${plural(groups.length, 'group')}${behind ? `, total lag ${plural(behind, 'record')}` : ''}`
    : '';
};

const Topics = ({ topics, groups }: { topics: Topic[]; groups: Group[] }) => (
  <section class="panel oh" aria-labelledby="tx">
    <header>
      <h2 id="tx">Topics</h2>
    </header>
    <table class="tbl fixed">
      <thead>
        <tr>
          <th scope="col">Topic</th>
          <th scope="col" class="num cn only-l">
            Partitions
          </th>
          <th scope="col" class="num cn">
            Records
          </th>
          <th scope="col" class="num cn only-l">
            Groups
          </th>
        </tr>
      </thead>
      <tbody>
        {topics.map((t) => (
          <tr key={t.name}>
            <td>
              <a class="blk" href={href(`/queue/${encodeURIComponent(t.name)}`)}>
                <Mid class="mono" text={t.name} />
              </a>
            </td>
            <td class="num only-l">{t.partitions.length}</td>
            <td class="num" title={whole(recordsOf(t))}>
              {fmt(recordsOf(t), 'count')}
            </td>
            <td class="num only-l">
              {groups.filter((g) => g.positions.some((p) => p.topic === t.name)).length}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  </section>
);

const Groups = ({ groups }: { groups: Group[] }) => (
  <section class="panel oh" aria-labelledby="gx">
    <header>
      <h2 id="gx">Consumer groups</h2>
      <span class="sub">consumer lag is the number of records after the committed offset</span>
    </header>
    <table class="tbl fixed">
      <thead>
        <tr>
          <th scope="col">Group</th>
          <th scope="col" class="only-l">
            Members
          </th>
          <th scope="col" class="num cn">
            Lag
          </th>
          <th scope="col" class="num cn">
            Last commit
          </th>
        </tr>
      </thead>
      <tbody>
        {[...groups]
          .sort((a, b) => b.lag - a.lag)
          .map((g) => {
            const last = Math.max(0, ...g.positions.map((p) => p.time_ms));
            return (
              <tr key={g.name}>
                <td>
                  <Mid class="mono" text={g.name} />
                </td>
                <td
                  class="only-l cut"
                  title={g.members.map((m) => `${m.client} ${m.host}`).join('\n')}
                >
                  {g.members.length
                    ? `${g.members.length}: ${[...new Set(g.members.map((m) => m.client || m.host))].join(', ')}`
                    : 'none'}
                </td>
                <td
                  class="num"
                  title={g.positions
                    .map((p) => `${p.topic} ${p.partition}: ${whole(p.lag)}`)
                    .join('\n')}
                >
                  {g.positions.length ? fmt(g.lag, 'count') : '–'}
                </td>
                <td class="num faint" title={last ? fullTime(last) : ''}>
                  {last ? ago(last, now.value) : ''}
                </td>
              </tr>
            );
          })}
      </tbody>
    </table>
  </section>
);

const Transactions = ({ rows }: { rows: OpenTransaction[] }) => (
  <section class="panel oh" aria-labelledby="ox">
    <header>
      <h2 id="ox">Open transactions</h2>
      <span class="sub">read_committed consumers wait for these to finish</span>
    </header>
    <table class="tbl fixed">
      <thead>
        <tr>
          <th scope="col">Transactional ID</th>
          <th scope="col">Topics</th>
          <th scope="col" class="num cn">
            Updated
          </th>
        </tr>
      </thead>
      <tbody>
        {rows.map((x) => (
          <tr key={x.id}>
            <td>
              <Mid class="mono" text={x.id} />
            </td>
            <td class="cut">{x.topics.join(', ')}</td>
            <td class="num faint" title={fullTime(x.changed_ms)}>
              {ago(x.changed_ms, now.value)}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  </section>
);
