// The conditions of the alarm form that also create their data source: an anomaly monitor, an uptime monitor or a schedule.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import {
  deleteMonitor,
  saveDefinition,
  saveMonitor as saveAnomalyMonitor,
  type Draft,
} from '../../api/definitions.ts';
import { saveMonitor } from '../../api/uptime.ts';
import { quote } from '../../lib/parse/promql.ts';
import { isRestricted, ROWS_ALARM } from '../../widgets/schedule_settings.ts';
import { durationText } from '../../lib/timespec.ts';
import {
  DOWN_ALARM,
  downCondition,
  draftOf,
  missingSetting,
  settingsOf,
} from '../../widgets/uptime_settings.ts';
import { Choose } from '../../parts/choose.tsx';
import { Panel } from '../../parts/empty.tsx';
import { Duration } from '../../parts/field.tsx';
import { useAsk } from '../../state/live.ts';
import { href, param, type go } from '../../state/url.ts';
import {
  loadSchedule,
  NEW_SCHEDULE,
  ScheduleFields,
  useScheduleEditor,
} from '../../widgets/schedule_editor.tsx';
import { UptimeFields } from '../../widgets/uptime_fields.tsx';
import { anomalyDraft, AnomalyFields, AnomalyPreview, monitorOf } from './anomaly_fields.tsx';
import { NO_INDICATOR } from './draft.ts';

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

/** Values of `belfry_anomaly_level`. */
const LEVELS = [
  ['2', 'strong anomalies'],
  ['1', 'weak and strong anomalies'],
] as const;

function useAnomalySource(definition: Draft): Source {
  const [initial] = useState(anomalyDraft(param('q'))),
    [d, setDraft] = useState(initial),
    [level, setLevel] = useState('2'),
    [forMs, setForMs] = useState(0),
    name = definition.name.trim(),
    side = d.tail === 'two' ? 'outside' : d.tail === 'right' ? 'above' : 'below';
  return {
    name,
    fields: (
      <>
        <AnomalyFields d={d} onChange={setDraft} />
        <div class="fld-3">
          <div class="fld">
            <span class="label">Fire on</span>
            <Choose label="Fire on" value={level} options={LEVELS} onPick={setLevel} />
          </div>
          <Duration label="For" ms={forMs} none="immediately" onChange={setForMs} />
        </div>
      </>
    ),
    words: `A series is ${level === '2' ? 'far ' : ''}${side} its expected range${forMs ? ` for ${durationText(forMs)}` : ''}.`,
    backtest: <AnomalyPreview d={d} />,
    action: 'alarms.write',
    missing: !d.query.trim() ? 'A query is required.' : name ? '' : 'A name is required.',
    isEdited: d !== initial,
    async save() {
      const monitor = await saveAnomalyMonitor(monitorOf(name, d));
      try {
        await saveDefinition({
          ...definition,
          ...NO_INDICATOR,
          name,
          language: 'promql',
          expression: `belfry_anomaly_level{monitor=${quote(name)}} >= ${level}`,
          annotations: {
            summary: `{{ $labels.monitor }} is ${side} its expected range`,
            unit: 'none', // omits the anomaly level from notifications
            ...definition.annotations,
          },
          match_by: [],
          interval_ms: d.step_ms,
          for_ms: forMs,
          keep_firing_for_ms: 0,
          no_data: 'undetermined',
        });
      } catch (e) {
        // Otherwise a retry would conflict with this monitor.
        await deleteMonitor(monitor.id ?? name);
        throw e;
      }
      return ['/alarms', { q: name, made: String(d.step_ms) }];
    },
  };
}

function useUptimeSource(): Source {
  const [initial] = useState(draftOf(null)),
    [d, setDraft] = useState(initial),
    settings = settingsOf(d);
  return {
    name: settings.name,
    fields: <UptimeFields d={d} onChange={setDraft} />,
    words: downCondition(d),
    backtest: <p class="small dim">A new monitor has no past results to test against.</p>,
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
    backtest: (
      <p class="small dim">
        Scripts are not backtested, because they can export data. The schedule lists each run.
      </p>
    ),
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
  definition: Draft,
  onSubmit: () => void,
): Source | undefined {
  const sources = {
    anomaly: useAnomalySource(definition),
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
