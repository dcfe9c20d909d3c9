// Routing: Alertmanager's routes as a form or as YAML. Empty by default, so that only a definition's own actions count.
import { useRef, useState } from 'preact/hooks';
import { messageOf } from '../../api/http.ts';
import { getRouting, listMethods, saveRouting, type Routing } from '../../api/notify.ts';
import { can } from '../../api/session.ts';
import { canReplaceRoute, replaceRoute, type Route } from '../../lib/route_yaml.ts';
import { Copyable } from '../../parts/copyable.tsx';
import { Empty, Fault } from '../../parts/empty.tsx';
import { useLeaveGuard } from '../../parts/leave.tsx';
import { ResourceSource } from '../../parts/resource_source.tsx';
import { Seg } from '../../parts/seg.tsx';
import { Chip, Glyph } from '../../parts/state.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { useKeys } from '../../state/keyboard.ts';
import { useAsk } from '../../state/live.ts';
import { toast } from '../../state/toast.ts';
import { href } from '../../state/url.ts';
import { RouteForm } from './route_form.tsx';

const EXAMPLE = `route:
  receiver: on-call webhook
  group_by: [alarmname, service]
  group_wait: 10s
  group_interval: 5m
  repeat_interval: 4h
  routes:
  - matchers: [severity="critical"]
    receiver: pager
inhibit_rules:
- source_matchers: [severity="critical"]
  target_matchers: [severity="low"]
  equal: [hostname]
time_intervals:
- name: nights
  time_intervals:
  - times: [{ start_time: "22:00", end_time: "06:00" }]
`;
/** The line an error is about: as the server says it, or as its words do. */
export function lineOf(e: Routing['error'] | string): number | null {
  if (!e) return null;
  if (typeof e !== 'string' && e.line) return e.line;
  const m = /\bline (\d+)|^(\d+):\d+/.exec(typeof e === 'string' ? e : e.message);
  return m ? Number(m[1] ?? m[2]) : null;
}

export function RoutingPanel() {
  const [turn, setTurn] = useState(0),
    l = useAsk(getRouting, [turn]).value;
  return !l.data ? (
    <section class="panel">
      {l.error ? (
        <Fault l={l} what="the routing configuration" again={() => setTurn(turn + 1)} />
      ) : (
        <Waiting rows={6} what="the routing configuration" sinceMs={l.sinceMs} />
      )}
    </section>
  ) : (
    <RoutingEditor r={l.data} />
  );
}

function RoutingEditor({ r }: { r: Routing }) {
  const [text, setText] = useState(r.yaml),
    [saved, setSaved] = useState(r),
    kept = saved.yaml,
    // null: there is no route. undefined: the text has changed since the server parsed it.
    [route, setRoute] = useState(r.route as Route | null | undefined),
    hasForm = route !== undefined && canReplaceRoute(kept, !!saved.route),
    [view, setView] = useState<'form' | 'yaml'>(hasForm ? 'form' : 'yaml'),
    [error, setError] = useState<Routing['error']>(r.error),
    [warnings, setWarnings] = useState(r.warnings ?? []),
    [busy, setBusy] = useState(false),
    area = useRef<HTMLTextAreaElement>(null),
    may = can('notifications.write'),
    methods = useAsk((s) => listMethods(s), []).value.data ?? [];
  const line = lineOf(error),
    words = !error ? '' : typeof error === 'string' ? error : error.message,
    lines = text.split('\n');
  const receivers = [...new Set([...methods.map((m) => m.name), ...(saved.receivers ?? [])])],
    edit = (next: Route): void => {
      setRoute(next);
      setText(replaceRoute(kept, next));
    },
    show = (x: Routing): void => {
      setSaved(x);
      setText(x.yaml);
      setRoute(x.route as Route | null | undefined);
      setError(x.error);
    };
  const leave = useLeaveGuard(may && text !== kept, 'the routing configuration');
  const save = (): void => {
    if (!may || busy) return;
    setBusy(true);
    setError(null);
    saveRouting(text).then(
      (x) => {
        if (x?.error) {
          setError(x.error);
          setBusy(false);
        } else {
          toast({
            kind: 'ok',
            text: text.trim() ? 'Routing configuration applied' : 'Routing configuration removed',
          });
          if (x) show(x);
          setWarnings(x?.warnings ?? []);
          setBusy(false);
        }
      },
      (e: unknown) => {
        setError(messageOf(e));
        setBusy(false);
      },
    );
  };
  useKeys({ save });
  const jump = (): void => {
    if (!line || !area.current) return;
    const at = lines.slice(0, line - 1).reduce((n, x) => n + x.length + 1, 0);
    area.current.focus();
    area.current.setSelectionRange(at, at + (lines[line - 1]?.length ?? 0));
  };
  return (
    <section class="panel" aria-labelledby="ro">
      {leave.dialog}
      <header class="wrap-h">
        <h2 id="ro">Routing</h2>
        <span class="sub">
          {view === 'form'
            ? 'an alarm takes the first route that matches, or else the default route'
            : 'Alertmanager format: route, inhibit_rules, time_intervals; refer to receivers by name'}
        </span>
        <span class="r">
          <Seg
            label="Routing editor"
            value={view}
            options={
              [
                ['form', 'Form'],
                ['yaml', 'YAML'],
              ] as const
            }
            onPick={setView}
          />
          {text !== kept && (
            <button type="button" class="ctl sm ghost" onClick={() => show(saved)}>
              Undo
            </button>
          )}
          <button
            type="button"
            class="ctl sm primary"
            disabled={!may || busy || text === kept}
            onClick={save}
          >
            Save
          </button>
        </span>
      </header>
      <div class="pbox">
        {kept.trim() && <ResourceSource kind="routing" name="default" version={kept} />}
        {view === 'form' && !hasForm && (
          <p class="dim">
            {route === undefined
              ? 'Save valid YAML or undo your changes to use the form.'
              : 'The form cannot rewrite this YAML, because it has anchors or is not in block style.'}
          </p>
        )}
        {view === 'form' && hasForm && route && (
          <fieldset class="routes" disabled={!may}>
            <RouteForm route={route} receivers={receivers} onChange={edit} />
          </fieldset>
        )}
        {view === 'yaml' && (
          <div class="yaml">
            <pre class="ln" aria-hidden="true">
              {lines.map((_, i) => (
                <span key={i} class={i + 1 === line ? 'bad' : ''}>
                  {i + 1}
                  {'\n'}
                </span>
              ))}
            </pre>
            <textarea
              ref={area}
              class="mono"
              rows={Math.max(10, Math.min(40, lines.length + 1))}
              aria-label="Routing as YAML"
              aria-invalid={!!error}
              wrap="off"
              spellcheck={false}
              readOnly={!may}
              value={text}
              onInput={(e) => {
                setText(e.currentTarget.value);
                setRoute(undefined);
              }}
              onKeyDown={(e) => {
                if ((e.ctrlKey || e.metaKey) && e.key === 's') {
                  e.preventDefault();
                  e.stopPropagation();
                  save();
                }
              }}
            />
          </div>
        )}
        {words && (
          <p class="stale-note bad" role="alert">
            <Glyph s="alarm" />
            <span class="break">{words}</span>
            {line && view === 'yaml' && (
              <button type="button" class="ctl sm ghost" onClick={jump}>
                Line {line}
              </button>
            )}
          </p>
        )}
        {warnings.map((w) => (
          <p key={w} class="stale-note" role="status">
            <Glyph s="undet" />
            <span class="break">{w}</span>
          </p>
        ))}
        {view === 'yaml' && methods.length > 0 && (
          <div class="prow small">
            <span class="faint">Receivers</span>
            {methods.map((m) => (
              <Chip key={m.id} v={m.name} />
            ))}
          </div>
        )}
        {(view === 'form' ? hasForm && !route : !text.trim()) && (
          <>
            <Empty
              icon="share"
              title="No routing configured"
              actions={
                may &&
                view === 'form' &&
                (receivers.length ? (
                  <button
                    type="button"
                    class="ctl sm primary"
                    onClick={() =>
                      edit({
                        receiver: receivers[0],
                        group_by: ['alertname'],
                        group_wait: '10s',
                        group_interval: '30s',
                      })
                    }
                  >
                    Add a default route
                  </button>
                ) : (
                  <a class="ctl sm" href={href('/alarms/notifications', { new: 'method' })}>
                    Add a receiver
                  </a>
                ))
              }
            >
              Without routing, each definition notifies its own receivers immediately, once per
              alarm. Routes can group notifications, and also handle alerts from rule files and
              external systems.
            </Empty>
            {view === 'yaml' && <Copyable text={EXAMPLE} what="Example" />}
          </>
        )}
      </div>
    </section>
  );
}
