// The conditions of the alarm form that also create their data source: an anomaly monitor, an uptime monitor or a schedule.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Monitor } from '../../api/definitions.ts';
import { saveMonitor } from '../../api/uptime.ts';
import { isRestricted, NEW_SCHEDULE, ROWS_ALARM } from '../../widgets/schedule_settings.ts';
import { durationText } from '../../lib/timespec.ts';
import {
  DOWN_ALARM,
  downCondition,
  draftOf,
  missingSetting,
  settingsOf,
} from '../../widgets/uptime_settings.ts';
import { Panel } from '../../parts/empty.tsx';
import { useAsk } from '../../state/live.ts';
import { href, param, type go } from '../../state/url.ts';
import { AnomalyBacktest } from './anomaly_backtest.tsx';
import { AnomalyFields, useAnomalyEditor } from './anomaly_fields.tsx';
import { anomalyCondition, newMonitor, pageOfMonitor } from './anomaly_settings.ts';
import { loadSchedule, ScheduleFields, useScheduleEditor } from '../../widgets/schedule_editor.tsx';
import { UptimeFields } from '../../widgets/uptime_fields.tsx';
import { ScriptBacktest, UptimeBacktest } from './source_backtests.tsx';

export const SOURCES = [
  ['anomaly', 'Anomaly'],
  ['uptime', 'Uptime'],
  ['script', 'PxL'],
] as const;
export type SourceKind = (typeof SOURCES)[number][0];
export const sourceKind = (text: string): SourceKind | undefined =>
  SOURCES.find(([kind]) => kind === text)?.[0];

export interface Source {
  name: string;
  fields: ComponentChildren;
  words: string;
  backtest: ComponentChildren;
  /** The built-in definition that has an alarm for each source of this kind, if there is one. */
  builtIn?: string;
  /** The permission to create it. */
  action: string;
  /** Why it cannot be saved yet; '' when it can. */
  missing: string;
  isEdited: boolean;
  /** Returns the page to open. */
  save: () => Promise<Parameters<typeof go>>;
}

function useAnomalySource(isSelected: boolean, saved: Monitor | null): Source {
  const language = param('language') === 'logql' ? 'logql' : 'promql',
    editor = useAnomalyEditor(
      saved ?? newMonitor(param('name'), { query: param('q'), language }),
      isSelected,
    );
  return {
    name: editor.m.name.trim(),
    fields: <AnomalyFields editor={editor} />,
    words: anomalyCondition(editor.m),
    backtest: <AnomalyBacktest monitor={editor.m} />,
    action: 'alarms.write',
    missing: editor.missing,
    isEdited: editor.isEdited,
    save: async () => pageOfMonitor(await editor.save()),
  };
}

function useUptimeSource(): Source {
  const [initial] = useState(draftOf(null)),
    [d, setDraft] = useState(initial),
    [finalTarget, setFinalTarget] = useState(''),
    settings = settingsOf(d);
  return {
    name: settings.name,
    fields: (
      <UptimeFields d={d} onChange={setDraft} onTargetBlur={() => setFinalTarget(d.target)} />
    ),
    words: downCondition(d),
    backtest: <UptimeBacktest settings={settings} isTargetFinal={d.target === finalTarget} />,
    builtIn: DOWN_ALARM,
    action: 'monitors.write',
    missing: missingSetting(d),
    isEdited: d !== initial,
    save: async () => ['/uptime', { sel: (await saveMonitor(settings)).id }],
  };
}

/** The URL may name a schedule or a Live script to start from. */
function useScriptSource(isSelected: boolean, onSubmit: () => void): Source {
  const id = param('schedule') || undefined,
    l = useAsk(isSelected ? (s) => loadSchedule(id, s) : null, [isSelected]).value,
    editor = useScheduleEditor({ ...(l.data ?? NEW_SCHEDULE), alarm: true }, id);
  return {
    name: editor.d.name,
    fields: (
      <Panel l={l} what="the script">
        {() => <ScheduleFields editor={editor} onSubmit={onSubmit} />}
      </Panel>
    ),
    words: `The script displays a row. It runs every ${durationText(editor.d.interval_ms)} on all agents, with your current permissions.`,
    backtest: <ScriptBacktest editor={editor} />,
    builtIn: ROWS_ALARM,
    action: 'pxl.write',
    missing: isRestricted(editor.d)
      ? 'Editing this script requires the pxl-export permission.'
      : editor.missing,
    isEdited: editor.isEdited,
    save: async () => ['/schedules', { sel: (await editor.save()).id }],
  };
}

/** Each kind keeps its input while another is selected. */
export function useSource(
  kind: SourceKind | undefined,
  savedMonitor: Monitor | null,
  onSubmit: () => void,
): Source | undefined {
  const sources = {
    anomaly: useAnomalySource(kind === 'anomaly', savedMonitor),
    uptime: useUptimeSource(),
    script: useScriptSource(kind === 'script', onSubmit),
  };
  return kind && sources[kind];
}

export const SourcePanels = ({ source: { backtest, builtIn } }: { source: Source }) => (
  <div class="stack">
    {builtIn && (
      <section class="panel" aria-labelledby="tl">
        <header>
          <h2 id="tl">Notifications</h2>
        </header>
        <div class="pbox">
          <p class="small dim">
            This alarm has the severity and receivers of the built-in definition{' '}
            <a class="link" href={href('/alarms/definitions', { q: builtIn })}>
              {builtIn}
            </a>
            . To notify someone else, add a route under{' '}
            <a class="link" href={href('/alarms/notifications')}>
              Notifications
            </a>
            .
          </p>
        </div>
      </section>
    )}
    <section class="panel" aria-labelledby="bt">
      <header>
        <h2 id="bt">Backtest</h2>
      </header>
      <div class="pbox">{backtest}</div>
    </section>
  </div>
);
