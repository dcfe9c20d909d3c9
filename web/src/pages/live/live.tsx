// Live: runs a PxL script over captured traffic and shows its widgets. The path is `/live/<script>`.
import { useEffect, useState } from 'preact/hooks';
import { link } from '../../api/http.ts';
import { getCaptureStatus, getSchema, profilePath } from '../../api/pxl.ts';
import { can } from '../../api/session.ts';
import {
  formVariables,
  hasSideEffects,
  missingVariables,
  widgetsOf,
  type Arguments,
  type Source,
} from '../../lib/pxl/vis.ts';
import type { Range } from '../../lib/timespec.ts';
import { Empty, Fault } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { later } from '../../parts/later.tsx';
import { useLeaveGuard } from '../../parts/leave.tsx';
import { Glyph } from '../../parts/state.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { useKeys } from '../../state/keyboard.ts';
import { useAsk, usePoll, type Loaded } from '../../state/live.ts';
import { toast } from '../../state/toast.ts';
import { BASE, environment, go, href, param, place, setParams } from '../../state/url.ts';
import { ArgumentForm } from '../../widgets/arguments.tsx';
import { ARGUMENT, argumentParams, argumentsInUrl, scriptPath } from '../../widgets/links.tsx';
import { RowDetails } from '../../widgets/row_details.tsx';
import { isPartial, useRun, type RunState } from '../../widgets/run.ts';
import { mayRunScripts, SignInPrompt } from '../../widgets/sign_in.tsx';
import type { OpenRow } from '../../widgets/table.tsx';
import { CaptureNotice, InactiveProbes } from '../../widgets/capture_notice.tsx';
import { EditorDrawer, errorText } from './editor.tsx';
import { Grid } from '../../widgets/grid.tsx';
import { Picker } from './picker.tsx';
import { SCRATCH, useSource, type SourceState } from './source.ts';
import { Summary } from './summary.tsx';

const PartialNotice = later(() => import('../../widgets/fleet.tsx'));

const DEFAULT_SCRIPT = 'overview',
  CAPTURE_POLL_MS = 10_000;

function scriptName(): string {
  const encoded = place.value.path.slice('/live/'.length);
  try {
    return decodeURIComponent(encoded) || DEFAULT_SCRIPT;
  } catch {
    return encoded;
  }
}

export default function LivePage() {
  if (mayRunScripts()) return <ScriptView key={scriptName()} name={scriptName()} />;
  return (
    <div class="page">
      <div class="head">
        <h1>Live</h1>
      </div>
      <section class="panel">
        <SignInPrompt />
      </section>
    </div>
  );
}

/** A script with side effects runs only when the user runs it, and not again when its input changes. */
function useConfirmedRun(source: Source | null, args: Arguments) {
  const [confirmed, setConfirmed] = useState(''),
    keyOf = (s: Source | null): string =>
      JSON.stringify([s?.script, args, param('t'), param('tenant'), environment.value]),
    manual = !!source && hasSideEffects(source.script),
    held = manual && confirmed !== keyOf(source),
    missing = missingVariables(source?.vis ?? null, args).map((v) => v.name),
    state = useRun(held || missing.length ? null : source, args, !manual);
  const start = (s: Source): void => {
    setConfirmed(keyOf(s));
    state.again();
  };
  return { ...state, held, missing, start };
}

function ScriptView({ name }: { name: string }) {
  const state = useSource(name),
    { source } = state,
    stored = state.stored.data,
    args = argumentsInUrl(),
    run = useConfirmedRun(source, args),
    capture = usePoll(getCaptureStatus, CAPTURE_POLL_MS).value.data,
    [schemaVersion, setSchemaVersion] = useState(0),
    schema = useAsk(getSchema, [schemaVersion]).value.data,
    [openRow, setOpenRow] = useState<OpenRow | null>(null),
    leave = useLeaveGuard(state.unsaved, 'this script'),
    editing = param('edit') === '1',
    result = run.l.data;
  useEffect(() => setOpenRow(null), [source]);

  const showEditor = (show: boolean): void => {
    setOpenRow(null);
    setParams({ edit: show ? '1' : undefined }, true);
  };
  const runDraft = (): void => {
    if (!source) return;
    const applied = state.apply();
    if (applied instanceof Error) toast({ kind: 'error', text: applied.message });
    else run.start(applied);
  };
  const onStored = (saved: string | null): void => {
    if (saved === name) {
      state.discard();
    } else {
      leave.free();
      if (saved) go(scriptPath(saved), { ...argumentParams(args), edit: '1' });
      else go('/live');
    }
    toast({ kind: 'ok', text: saved ? `Saved ${saved}` : `Deleted ${name}` });
  };
  useKeys({
    editor: () => showEditor(!editing),
    run: runDraft,
    close: () => (openRow ? setOpenRow(null) : false),
  });

  return (
    <div class="page dash live">
      <div class="dash-main">
        <div class="head">
          <h1>Live</h1>
          <Picker name={name} />
          <span class="sub cut grow" title={stored?.description}>
            {stored?.description}
          </span>
          {capture?.enabled &&
            result &&
            widgetsOf(source?.vis ?? null).some((w) => w.kind === 'StackTraceFlameGraph') && (
              <ProfileDownload
                range={result.range}
                filter={state.edited || stored?.saved ? null : profileFilter(name, args)}
              />
            )}
          <a class="ctl ghost" href={href('/schedules')}>
            <Ico n="clock" s />
            Schedules
          </a>
          <button
            type="button"
            class="ctl"
            aria-pressed={editing}
            disabled={!stored}
            onClick={() => showEditor(!editing)}
          >
            <Ico n="code" s />
            {editing ? 'Hide editor' : 'Edit'}
          </button>
          <button type="button" class="ctl primary" disabled={!stored} onClick={runDraft}>
            <Ico n="play" s />
            Run
          </button>
        </div>
        <div class="px-bar">
          <ArgumentForm
            variables={formVariables(source?.vis ?? null)}
            args={args}
            entities={schema?.entities ?? {}}
            onChange={(key, value) => setParams({ [ARGUMENT + key]: value })}
            onFocus={() => setSchemaVersion((n) => n + 1)}
          />
          {result && <Summary run={result} capture={capture} />}
          {capture && <InactiveProbes status={capture} />}
          {source && can('pxl.write') && (
            <a class="link small" href={scheduleHref(state, source, args)}>
              Schedule this script
            </a>
          )}
        </div>
        {capture && <CaptureNotice status={capture} />}
        {result && isPartial(result) && <PartialNotice result={result} />}
        {result && (run.l.error || link.value === 'lost') && (
          <p class="stale-note" role="status">
            <Glyph s="undet" /> Refresh failed: {run.l.error || 'The server is not responding.'}
          </p>
        )}
        {result ? (
          <Grid
            run={result}
            stale={result.source.script !== source?.script}
            stored={state.edited || stored === SCRATCH ? null : { script: name, args }}
            openRow={openRow}
            onRow={setOpenRow}
          />
        ) : (
          <section class="panel">
            <NoResult stored={state.stored} {...run} />
          </section>
        )}
      </div>
      {openRow && (
        <aside class="drawer" aria-label="Row details">
          <RowDetails {...openRow} onClose={() => setOpenRow(null)} />
        </aside>
      )}
      {editing && stored && (
        <EditorDrawer
          stored={stored}
          state={state}
          schema={schema}
          scriptError={run.scriptError}
          hidden={!!openRow}
          onRun={runDraft}
          onClose={() => showEditor(false)}
          onStored={onStored}
        />
      )}
      {leave.dialog}
    </div>
  );
}

/** The link names a stored script, and contains only the parts that differ from it. */
function scheduleHref(state: SourceState, { script, vis }: Source, args: Arguments): string {
  const stored = state.stored.data === SCRATCH ? null : state.stored.data;
  return href('/schedules/new', {
    ...argumentParams(args),
    from: stored?.name,
    script: script === stored?.script ? undefined : script,
    vis: vis === (stored?.vis ?? null) ? undefined : JSON.stringify(vis ?? {}),
  });
}

/** The parameters that select the same processes as a library script. */
const profileFilter = (name: string, { pod = '', service = '' }: Arguments): Arguments =>
  name === 'pod' ? { pod } : name === 'service' ? { exact_service: service } : { service };

/** The filter of a user's script is unknown. */
function ProfileDownload({ filter, range }: { filter: Arguments | null; range: Range }) {
  const path = profilePath(
    new Date(range.fromMs).toISOString(),
    new Date(range.toMs).toISOString(),
    { ...filter, environment: environment.value },
  );
  return (
    <a
      class="ctl"
      href={BASE + path}
      download="cpu.pb.gz"
      title="Download the CPU profile in pprof format"
    >
      <Ico n="download" s />
      {filter ? 'pprof' : 'pprof of all processes'}
    </a>
  );
}

function NoResult({
  stored,
  l,
  scriptError,
  again,
  held,
  missing,
}: RunState & { stored: Loaded<unknown>; held: boolean; missing: readonly string[] }) {
  if (stored.error) return <Fault l={stored} what="this script" />;
  if (missing.length)
    return <Empty icon="filter" title={`Enter a value for ${missing.join(', ')}`} />;
  if (held)
    return (
      <Empty icon="play" title="This script does not run automatically">
        It may export data or attach probes. Review it in the editor, then select Run.
      </Empty>
    );
  if (scriptError)
    return (
      <div class="empty fault" role="alert">
        <span class="fault-g">
          <Glyph s="alarm" />
        </span>
        <b>The script has an error</b>
        <span class="break">{errorText(scriptError)}</span>
      </div>
    );
  if (l.error) return <Fault l={l} what="the result" again={again} />;
  return <Waiting rows={6} what="the script" sinceMs={l.sinceMs} />;
}
