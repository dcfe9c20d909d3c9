// Targets: what this server scrapes, a panel a job; what does not answer first, with its reason.
import { useState } from 'preact/hooks';
import { can, deniedHint, isDenied } from '../../api/session.ts';
import {
  getScraping,
  listJobs,
  removeJob,
  type Job,
  type Scraping,
  type Target,
} from '../../api/targets.ts';
import { Ask } from '../../parts/ask.tsx';
import { toast } from '../../state/toast.ts';
import { plural } from '../../lib/units.ts';
import { Copyable } from '../../parts/copyable.tsx';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Seg } from '../../parts/seg.tsx';
import { Glyph, StateBadge } from '../../parts/state.tsx';
import { filtersSaid, keeps } from '../../state/filter.ts';
import { usePoll } from '../../state/live.ts';
import { floating } from '../../state/floating.ts';
import { refreshMs } from '../../state/time.ts';
import { href, param, setParams } from '../../state/url.ts';
import { FoundHere } from './found.tsx';
import { JobForm } from './job_form.tsx';
import { Dropped, Pool } from './pool.tsx';

type Show = 'all' | 'down' | 'dropped';
const SHOW: readonly (readonly [Show, string])[] = [
  ['all', 'All'],
  ['down', 'Unhealthy'],
  ['dropped', 'Dropped'],
];
const matches = (words: string[], texts: string[]): boolean => {
  const all = texts.join('\n').toLowerCase();
  return words.every((w) => all.includes(w));
};
const texts = (t: Target): string[] => [
  t.scrapePool,
  t.scrapeUrl,
  t.lastError,
  ...Object.entries(t.labels).map(([k, v]) => `${k}=${v}`),
];

function sentence(s: Scraping): string {
  const up = s.targets.filter((t) => t.health === 'up').length,
    down = s.targets.filter((t) => t.health === 'down').length;
  if (!s.targets.length) return 'No targets.';
  return `${up} of ${plural(s.targets.length, 'target')} up${down ? `, ${down} down` : ''}, in ${plural(s.pools.length, 'job')}.`;
}

export default function TargetsPage() {
  const [turn, setTurn] = useState(0),
    [gone, setGone] = useState<Job | null>(null),
    again = (): void => setTurn((n) => n + 1),
    l = usePoll(getScraping, Math.max(2000, refreshMs.value), false, [turn]).value,
    s = l.data,
    jobs = usePoll(listJobs, 10_000, false, [turn]).value.data ?? [],
    may = can('scrape.write'),
    editing = jobs.find((j) => j.id === param('edit')) ?? null,
    making = param('new') === '1',
    taken = s?.pools.map((p) => p.name) ?? [];
  const show: Show = SHOW.find(([v]) => v === param('view'))?.[0] ?? 'all',
    q = param('q'),
    words = q.toLowerCase().split(/\s+/).filter(Boolean),
    said = filtersSaid();
  const found = (s?.targets ?? []).filter(
    (t) => (show === 'all' || t.health !== 'up') && matches(words, texts(t)) && keeps(t.labels),
  );
  const dropped = (s?.dropped ?? []).filter(
    (d) =>
      keeps(d.discoveredLabels) &&
      matches(words, [
        d.scrapePool,
        ...Object.entries(d.discoveredLabels).map(([k, v]) => `${k}=${v}`),
      ]),
  );
  const down = s?.targets.filter((t) => t.health === 'down').length ?? 0;
  return (
    <div class="page targets">
      <div class="head">
        <h1>Targets</h1>
        {s &&
          s.targets.length > 0 &&
          (down || s.error || s.pools.some((pool) => pool.error) ? (
            <StateBadge s="alarm" word={down ? `${down} DOWN` : 'ERROR'} />
          ) : (
            <StateBadge s="ok" word="OK" />
          ))}
        <span class="sub" role="status">
          {s ? sentence(s) : ''}
        </span>
        <span class="grow" />
        {s && s.pools.length > 0 && (
          <>
            <Seg
              label="Target filter"
              value={show}
              options={SHOW}
              onPick={(v) => setParams({ view: v === 'all' ? undefined : v })}
            />
            <label class="field dash-q">
              <Ico n="search" s />
              <input
                value={q}
                placeholder="Find a target"
                aria-label="Find a target"
                autocomplete="off"
                spellcheck={false}
                onInput={(e) => setParams({ q: e.currentTarget.value || undefined }, true)}
              />
            </label>
          </>
        )}
        {may && !making && !editing && (
          <button
            type="button"
            class="ctl sm primary"
            onClick={() => setParams({ new: '1', edit: undefined })}
          >
            <Ico n="add" s />
            Add a target
          </button>
        )}
      </div>
      {(making || editing) &&
        (may ? (
          <JobForm
            key={editing?.id ?? 'new'}
            before={editing}
            taken={taken}
            onDone={(saved) => {
              setParams({ new: undefined, edit: undefined });
              if (saved) again();
            }}
          />
        ) : (
          <section class="panel">
            <Empty
              icon="user"
              title={deniedHint('add a target')}
              actions={
                !isDenied('scrape.write') && (
                  <button
                    type="button"
                    class="ctl sm primary"
                    onClick={() => {
                      floating.value = 'login';
                    }}
                  >
                    Sign in
                  </button>
                )
              }
            />
          </section>
        ))}
      <Panel l={l} what="the targets" rows={6}>
        {(x) => (
          <>
            {x.error && (
              <section class="panel" role="alert">
                <p class="note-row">
                  <Glyph s="alarm" />
                  <span>
                    <b>
                      The configuration was rejected
                      {x.targets.length ? '; the previous one stays active' : ''}.
                    </b>{' '}
                    <span class="dim break">{x.error}</span>
                  </span>
                </p>
              </section>
            )}
            {!x.pools.length ? (
              <Nothing file={x.config_file} />
            ) : show === 'dropped' ? (
              <Dropped all={dropped} pools={x.pools} />
            ) : (
              <>
                {[...x.pools]
                  .sort(
                    (a, b) =>
                      Number(b.down > 0 || b.error !== '') - Number(a.down > 0 || a.error !== ''),
                  )
                  .map((p) => (
                    <Pool
                      key={p.name}
                      pool={p}
                      targets={found.filter((t) => t.scrapePool === p.name)}
                      filtered={show !== 'all' || words.length > 0 || !!said}
                      job={(may && jobs.find((j) => j.name === p.name)) || null}
                      onRemove={setGone}
                    />
                  ))}
                {!found.length && x.targets.length > 0 && (
                  <section class="panel">
                    <Empty
                      icon="filter"
                      title={
                        said && !words.length && show === 'all'
                          ? `No targets match ${said}`
                          : show === 'down' && !words.length && !said
                            ? 'All targets are up'
                            : `None of ${plural(x.targets.length, 'target')} matches`
                      }
                      actions={
                        <button
                          type="button"
                          class="ctl sm"
                          onClick={() => setParams({ q: undefined, view: undefined, f: undefined })}
                        >
                          Show all
                        </button>
                      }
                    />
                  </section>
                )}
              </>
            )}
            {may && <FoundHere taken={taken} onAdded={again} />}
            {x.warnings.length > 0 && (
              <section class="panel oh" aria-labelledby="nu">
                <header>
                  <h2 id="nu">Configuration warnings</h2>
                  <span class="sub">{x.config_file}</span>
                </header>
                <ul class="feed">
                  {x.warnings.map((w) => (
                    <li key={w} class="ref">
                      <Glyph s="undet" />
                      <span class="dim break">{w}</span>
                    </li>
                  ))}
                </ul>
              </section>
            )}
          </>
        )}
      </Panel>
      {gone && (
        <Ask
          title={`Remove “${gone.name}”?`}
          verb="Remove job"
          danger
          onClose={() => setGone(null)}
          run={async () => {
            await removeJob(gone.id);
            toast({ kind: 'ok', text: `Job “${gone.name}” removed` });
            again();
          }}
        >
          <p class="dim">
            {plural(gone.targets.length, 'target')} will no longer be scraped. Stored samples are
            kept.
          </p>
        </Ask>
      )}
    </div>
  );
}

const Nothing = ({ file }: { file: string }) => (
  <section class="panel">
    <Empty
      icon="add"
      title={file ? 'The configuration has no scrape_configs' : 'No scrape targets yet'}
      actions={
        <a class="ctl sm" href={href('/add', { tab: 'scrape' })}>
          Other data sources
        </a>
      }
    >
      {file ? (
        <>
          Add a job to <code class="mono">{file}</code>. The file is reloaded when it changes.
        </>
      ) : (
        <>Add a target here, or start Belfry with a Prometheus configuration or target addresses:</>
      )}
    </Empty>
    {!file && (
      <div class="pbox">
        <Copyable text="belfry serve --scrape 127.0.0.1:9100" what="Command" />
      </div>
    )}
  </section>
);
