// Add data: a tab for each way in, filled with this server's address, and a light that goes on when something arrives.
import { useEffect, useState } from 'preact/hooks';
import { createKey } from '../../api/keys.ts';
import { messageOf } from '../../api/http.ts';
import { can, deniedHint, session } from '../../api/session.ts';
import { getReceivers, type Receiver } from '../../api/status.ts';
import { ago } from '../../lib/timespec.ts';
import { fmt, plural, whole } from '../../lib/units.ts';
import { Copyable } from '../../parts/copyable.tsx';
import { Ico } from '../../parts/icon.tsx';
import { later } from '../../parts/later.tsx';
import { Glyph } from '../../parts/state.tsx';
import { metricFamilies, metricQuery, wantMetrics } from '../../state/catalog.ts';
import { usePoll } from '../../state/live.ts';
import { serverNow } from '../../state/time.ts';
import { toast } from '../../state/toast.ts';
import { BASE, href, param, setParams } from '../../state/url.ts';
import { DemoTab } from './demo.tsx';
import { ImportTab } from './import_file.tsx';
import { WAYS, type Way } from './ways.ts';

const AgentInstall = later(() => import('./agent_install.tsx'));

const FRESH_MS = 60_000,
  LINKS_MOST = 3;
const loopback = (host: string): boolean => /^(localhost|127\.|\[?::1)/.test(host);

/** Grey and waiting, green and counting, or what was refused and why. */
function Light({
  r,
  error,
  way,
  fresh,
}: {
  r: Receiver | undefined;
  error: string;
  way: Way;
  fresh: readonly string[];
}) {
  const now = serverNow();
  if (error && !r)
    return (
      <div class="light" role="status">
        <Glyph s="undet" />
        <span>
          <b>Unknown</b> <span class="dim">{error}</span>
        </span>
      </div>
    );
  if (!r)
    return (
      <div class="light" role="status">
        <i class="dot-w" />
        <span class="dim">This server does not support this protocol.</span>
      </div>
    );
  if (r.listens_on === 'off')
    return (
      <div class="light bad" role="status">
        <Glyph s="undet" />
        <span>
          <b>Disabled in the configuration.</b>{' '}
          <span class="dim">
            {way.opens ? (
              <>
                Set <code class="mono">{way.opens}</code> to an address and restart Belfry.
              </>
            ) : (
              'It cannot receive data.'
            )}
          </span>
        </span>
      </div>
    );
  const refused = r.last_refusal && (r.last_ms == null || r.last_refusal.ms >= r.last_ms);
  if (refused && r.last_refusal)
    return (
      <div class="light bad" role="status">
        <Glyph s="undet" />
        <span>
          <b>
            Rejected {ago(r.last_refusal.ms, now)}: {r.last_refusal.reason.replace(/_/g, ' ')}.
          </b>{' '}
          <span class="dim break">{r.last_refusal.message}</span>
          {r.last_refusal.sample && <code class="mono break blk">{r.last_refusal.sample}</code>}
        </span>
      </div>
    );
  if (r.last_ms == null)
    return (
      <div class="light" role="status">
        <i class="dot-w live-dot" />
        <span>
          <b>Waiting for the first record.</b>{' '}
          <span class="dim">This status updates when data arrives.</span>
        </span>
      </div>
    );
  const live = now - r.last_ms < FRESH_MS;
  return (
    <div class={'light' + (live ? ' on' : '')} role="status">
      {live ? <Glyph s="ok" /> : <i class="dot-w" />}
      <span>
        <b>
          {plural(r.records_total, 'record')}, {ago(r.last_ms, now)}.
        </b>{' '}
        <span class="dim">
          {fmt(r.per_s, 'per_s')} from {plural(r.senders, 'client')}
          {r.refused_total ? `, ${whole(r.refused_total)} rejected` : ''}.
        </span>{' '}
        {way.traces ? (
          <a class="link" href={href('/traces', { t: 'now-5m..now' })}>
            Open Traces
          </a>
        ) : way.logs ? (
          <a class="link" href={href('/logs', { t: 'now-5m..now' })}>
            Open Logs
          </a>
        ) : fresh.length ? (
          fresh.slice(0, LINKS_MOST).map((name, i) => (
            <>
              {i > 0 && ', '}
              <a class="link" key={name} href={chartOf(name)}>
                {i === 0 ? `Open ${name}` : name}
              </a>
            </>
          ))
        ) : (
          <a class="link" href={href('/metrics')}>
            Open Metrics
          </a>
        )}
        {fresh.length > LINKS_MOST && ` and ${fresh.length - LINKS_MOST} more`}
      </span>
    </div>
  );
}

/** A short time, so that the sample of a second ago is drawn. */
const chartOf = (name: string): string =>
  href('/metrics', { q: metricQuery(name), t: 'now-5m..now' });

/** Names that came while this page is open; else those that the snippets make, if they are stored. */
function useFresh(way: Way | null, records: number): string[] {
  const [before, setBefore] = useState<ReadonlySet<string> | null>(null);
  const names = metricFamilies.value.map((m) => m.name);
  useEffect(() => {
    void wantMetrics(true).then(() =>
      setBefore((b) => b ?? new Set(metricFamilies.peek().map((m) => m.name))),
    );
  }, [records]);
  const made = way?.makes?.filter((n) => names.includes(n)) ?? [],
    fresh = before ? names.filter((n) => !before.has(n) && !made.includes(n)) : [];
  return [...made, ...fresh];
}

export default function Add() {
  const l = usePoll(getReceivers, 1000).value,
    [keys, setKeys] = useState<{ ingest?: string; read?: string }>({}),
    [busy, setBusy] = useState(false);
  const tab = param('tab'),
    way = tab === 'demo' || tab === 'file' ? null : (WAYS.find((w) => w.id === tab) ?? WAYS[0]!);
  const scope = way && !way.receiver && way.id !== 'agent' ? 'read' : 'ingest',
    rights = scope === 'read' ? 'read-only' : 'write-only',
    key = keys[scope] ?? null;
  const c = {
    address: l.data?.address ?? location.host,
    origin: location.origin + BASE,
    key,
    tenant: param('tenant') || session.value?.tenant || 'default',
    listens: Object.fromEntries(l.data?.receivers.map((r) => [r.id, r.listens_on]) ?? []),
  };
  const light = (id: string): Receiver | undefined => l.data?.receivers.find((r) => r.id === id);
  const here = way?.receiver ? light(way.receiver) : undefined,
    off = here?.listens_on === 'off',
    fresh = useFresh(way, here?.records_total ?? 0);
  const make = (): void => {
    setBusy(true);
    createKey('Add data ' + new Date().toISOString().slice(0, 16).replace('T', ' '), scope)
      .then(
        (k) => {
          setKeys((made) => ({ ...made, [scope]: k.key }));
          toast({
            kind: 'ok',
            text: 'Key created and filled in',
            detail: `The key is ${rights} and is shown only once. You can revoke it in Settings.`,
          });
        },
        (e) => toast({ kind: 'error', text: 'The key could not be created', detail: messageOf(e) }),
      )
      .finally(() => setBusy(false));
  };
  const tabs = [
    ...WAYS.map((w) => ({ id: w.id, title: w.title, icon: w.icon, receiver: w.receiver })),
    { id: 'file', title: 'Import a file', icon: 'disk', receiver: '' },
    { id: 'demo', title: 'Demo data', icon: 'play', receiver: '' },
  ];
  const current = way?.id ?? tab!;
  const arrows = (e: KeyboardEvent): void => {
    const d =
      e.key === 'ArrowDown' || e.key === 'ArrowRight'
        ? 1
        : e.key === 'ArrowUp' || e.key === 'ArrowLeft'
          ? -1
          : 0;
    if (!d) return;
    e.preventDefault();
    e.stopPropagation();
    const i = (tabs.findIndex((t) => t.id === current) + d + tabs.length) % tabs.length;
    setParams({ tab: tabs[i]!.id }, true);
    ((e.currentTarget as HTMLElement).children[i] as HTMLElement | undefined)?.focus();
  };
  return (
    <div class="page add">
      <div class="head">
        <h1>Add data</h1>
        <span class="sub">
          server address: {c.address}
          {c.tenant !== 'default' ? `, tenant ${c.tenant}` : ''}
        </span>
      </div>
      <div class="add-cols">
        <div
          class="panel ways"
          role="tablist"
          aria-orientation="vertical"
          aria-label="Sources and protocols"
          onKeyDown={arrows}
        >
          {tabs.map((t) => {
            const r = t.receiver ? light(t.receiver) : undefined,
              on = r?.last_ms != null && serverNow() - r.last_ms < FRESH_MS;
            return (
              <button
                type="button"
                role="tab"
                key={t.id}
                id={'tab-' + t.id}
                aria-controls="way"
                aria-selected={current === t.id}
                tabIndex={current === t.id ? 0 : -1}
                class={'pi' + (current === t.id ? ' on' : '')}
                onClick={() => setParams({ tab: t.id === WAYS[0]!.id ? undefined : t.id })}
              >
                <Ico n={t.icon} />
                <span class="grow cut">{t.title}</span>
                {t.receiver && r?.listens_on === 'off' ? (
                  <span class="faint small">disabled</span>
                ) : (
                  t.receiver &&
                  (on ? (
                    <>
                      <Glyph s="ok" />
                      <span class="vh">receiving</span>
                    </>
                  ) : (
                    <>
                      <i class="dot-w" />
                      <span class="vh">waiting</span>
                    </>
                  ))
                )}
              </button>
            );
          })}
        </div>
        <section
          class="panel way"
          role="tabpanel"
          id="way"
          aria-labelledby={'tab-' + current}
          tabIndex={-1}
        >
          {current === 'file' ? (
            <ImportTab />
          ) : !way ? (
            <DemoTab />
          ) : (
            <>
              <header>
                <h2>{way.title}</h2>
                <span class="sub">{way.says}</span>
              </header>
              <div class="pbox">
                {way.id === 'agent' ? (
                  <AgentInstall origin={c.origin} apiKey={key} />
                ) : way.receiver ? (
                  <Light r={here} error={l.error} way={way} fresh={fresh} />
                ) : (
                  <p class="small dim">
                    This integration only reads data, so it has no ingestion status.
                  </p>
                )}
                {way.steps(c).map((s, i) => (
                  <div key={i} class="step">
                    <span class="small dim">{s.text}</span>
                    {s.code && <Copyable text={s.code} what={`${way.title}, step ${i + 1}`} />}
                    {s.page && (
                      <a class="ctl sm primary" href={href(s.page.path, s.page.params)}>
                        {s.page.title}
                      </a>
                    )}
                  </div>
                ))}
                {way.keyless && !off && (
                  <p class="small dim">
                    This protocol is unauthenticated: anyone who can reach{' '}
                    {here?.listens_on || 'its port'} can write.
                  </p>
                )}
                {!way.fetched && !way.keyless && (
                  <div class="prow small">
                    {way.id === 'agent' ? (
                      <span class="dim">
                        The agent needs an ingest key, and the server must listen on an address that
                        the host can reach (server.listen).
                      </span>
                    ) : scope === 'read' ? (
                      <span class="dim">Queries need an API key, also on the server's host.</span>
                    ) : c.tenant !== 'default' ? (
                      <span class="dim">Clients need an API key to send to this tenant.</span>
                    ) : loopback(location.hostname) ? (
                      <span class="dim">
                        Local clients need no API key. Remote clients need a key, and the server
                        must listen on an address they can reach (server.listen).
                      </span>
                    ) : (
                      <span class="dim">This is a remote server, so clients need an API key.</span>
                    )}
                    {key ? (
                      <span class="c-bronze">The key is filled in above and shown only once.</span>
                    ) : (
                      <button
                        type="button"
                        class="ctl sm"
                        disabled={busy || !can('keys.manage')}
                        title={can('keys.manage') ? '' : deniedHint('create a key')}
                        onClick={make}
                      >
                        <Ico n="key" s />
                        Create a {rights} key
                      </button>
                    )}
                  </div>
                )}
              </div>
            </>
          )}
        </section>
      </div>
    </div>
  );
}
