// One topic: its partitions, how it is kept, and its newest records.
import { Fragment } from 'preact';
import { useState } from 'preact/hooks';
import { getRecords, type Group, type QueueRecord, type Topic } from '../../api/queue.ts';
import { can } from '../../api/session.ts';
import { ago, fullTime } from '../../lib/timespec.ts';
import { plural, whole } from '../../lib/units.ts';
import { Empty, Fault } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Seg } from '../../parts/seg.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { useAsk, usePoll } from '../../state/live.ts';
import { now, refreshMs } from '../../state/time.ts';
import { href, param, setParams } from '../../state/url.ts';
import { shownKey, shownValue, type Form } from './bytes.ts';
import { TopicCharts } from './charts.tsx';
import { searchRecords } from './operations.ts';
import { ResetOffsets } from './reset.tsx';

const RECORDS = 50,
  MATCHES = 200;
const FORMS: readonly (readonly [Form, string])[] = [
  ['text', 'Text'],
  ['json', 'JSON'],
  ['hex', 'Hex'],
];

export function TopicPage({
  name,
  topic,
  groups,
}: {
  name: string;
  topic: Topic | undefined;
  groups: Group[];
}) {
  const form = FORMS.find(([id]) => id === param('as'))?.[0] ?? 'text',
    search = param('search') ?? '',
    matches = useAsk(
      search && topic ? (s) => searchRecords(topic, search, MATCHES, s) : null,
      [topic?.name, search],
      search,
    ).value,
    latest = usePoll((s) => getRecords(name, RECORDS, s), Math.max(1000, refreshMs.value), false, [
      name,
    ]).value,
    l = search ? matches : latest,
    records = l.data && [...l.data].sort((a, b) => b.time_ms - a.time_ms || b.offset - a.offset);
  return (
    <div class="page">
      <div class="head">
        <a class="ctl sm" href={href('/queue')} aria-label="All topics">
          <Ico n="left" s />
        </a>
        <h1 class="mono cut">{name}</h1>
        <span class="sub" role="status">
          {topic && plural(topic.partitions.length, 'partition')}
          {l.data && l.error ? ` Refresh failed: ${l.error}` : ''}
        </span>
        <span class="grow" />
        <Seg
          label="Show values as"
          value={form}
          options={FORMS}
          onPick={(v) => setParams({ as: v === 'text' ? undefined : v })}
        />
      </div>
      {topic && <Partitions topic={topic} groups={groups} />}
      {topic && <TopicCharts topic={name} />}
      <section class="panel oh" aria-labelledby="rx">
        <header>
          <h2 id="rx">{search ? 'Matching records' : 'Latest records'}</h2>
          <span class="sub">
            {search
              ? `up to ${MATCHES} matches`
              : `up to ${RECORDS} per partition, 16 MiB in total`}
          </span>
          <span class="r">
            <input
              class="inp"
              type="search"
              aria-label="Search records"
              placeholder="Search records"
              defaultValue={search}
              onChange={(e) => setParams({ search: e.currentTarget.value || undefined })}
            />
          </span>
        </header>
        {!records ? (
          l.error ? (
            <Fault l={l} what="these records" />
          ) : (
            <Waiting rows={6} what="the records" sinceMs={l.sinceMs} />
          )
        ) : records.length ? (
          <table class="tbl fixed">
            <thead>
              <tr>
                <th scope="col" class="cn" style={{ width: '7rem' }}>
                  Time
                </th>
                <th scope="col" class="cn only-l" style={{ width: '8rem' }}>
                  Partition:offset
                </th>
                <th scope="col" class="cl only-l" style={{ width: '14rem' }}>
                  Key
                </th>
                <th scope="col">Value</th>
              </tr>
            </thead>
            <tbody>
              {records.map((r) => (
                <tr key={`${r.partition} ${r.offset}`}>
                  <td class="faint" title={fullTime(r.time_ms)}>
                    {ago(r.time_ms, now.value)}
                  </td>
                  <td class="only-l mono" title={`partition ${r.partition}, offset ${r.offset}`}>
                    {r.partition}:{r.offset}
                  </td>
                  <td class="only-l mono cut" title={shownKey(r)}>
                    {shownKey(r)}
                  </td>
                  <td>
                    <Value r={r} form={form} />
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        ) : (
          <Empty icon="queue" title="No records">
            {search
              ? 'No key, value or header contains this text.'
              : 'Records produced to this topic appear here.'}
          </Empty>
        )}
      </section>
    </div>
  );
}

const Value = ({ r, form }: { r: QueueRecord; form: Form }) => {
  const title = r.headers.map((h) => `${h.name}: ${h.value ?? ''}`).join('\n');
  return form === 'text' && r.value_base64 === undefined ? (
    <span class="mono cut blk" title={title}>
      {r.value}
    </span>
  ) : (
    <pre class="code scroll" title={title}>
      {shownValue(r, form)}
    </pre>
  );
};

const Partitions = ({ topic, groups }: { topic: Topic; groups: Group[] }) => {
  const readers = groups.filter((g) => g.positions.some((p) => p.topic === topic.name)),
    [resetting, setResetting] = useState(false);
  return (
    <section class="panel oh" aria-labelledby="px">
      <header>
        <h2 id="px">Partitions</h2>
        <span class="sub">
          retention {Math.round(Number(topic.settings['retention.ms']) / 3_600_000)} h
        </span>
        {readers.length > 0 && can('queue.manage') && (
          <span class="r">
            <button type="button" class="ctl sm" onClick={() => setResetting(true)}>
              Reset offsets
            </button>
          </span>
        )}
      </header>
      {resetting && (
        <ResetOffsets
          topic={topic.name}
          groups={readers.map((g) => g.name)}
          onClose={() => setResetting(false)}
        />
      )}
      <div class="tx">
        <table class="tbl">
          <thead>
            <tr>
              <th scope="col" class="num cn">
                Partition
              </th>
              <th scope="col" class="num cn only-l">
                Start offset
              </th>
              <th scope="col" class="num cn">
                End offset
              </th>
              {readers.map((g) => (
                <Fragment key={g.name}>
                  <th scope="col" class="num only-l">
                    <span class="blk mono">{g.name}</span> Committed offset
                  </th>
                  <th scope="col" class="num" title={`Consumer lag of ${g.name}, in records`}>
                    <span class="blk mono">{g.name}</span> Lag
                  </th>
                </Fragment>
              ))}
            </tr>
          </thead>
          <tbody>
            {topic.partitions.map((p, i) => (
              <tr key={i}>
                <td class="num">{i}</td>
                <td class="num only-l">{whole(p.begin)}</td>
                <td class="num">{whole(p.end)}</td>
                {readers.map((g) => {
                  const at = g.positions.find((x) => x.topic === topic.name && x.partition === i);
                  return (
                    <Fragment key={g.name}>
                      <td class="num only-l">{at ? whole(at.offset) : '–'}</td>
                      <td class="num">{at ? whole(at.lag) : '–'}</td>
                    </Fragment>
                  );
                })}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
};
