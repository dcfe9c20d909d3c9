// The backtests of the alarm form's PxL and uptime modes.
import { useEffect, useState } from 'preact/hooks';
import type { Backtest } from '../../api/definitions.ts';
import { backtestSchedule } from '../../api/schedules.ts';
import { can } from '../../api/session.ts';
import { backtestMonitor, testMonitor, type MonitorSettings } from '../../api/uptime.ts';
import { runText, segsOf } from '../../lib/alarm_words.ts';
import { inert } from '../../lib/logs/line.ts';
import { lasted } from '../../lib/timespec.ts';
import { fmt } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Glyph } from '../../parts/state.tsx';
import { Strip } from '../../parts/strip.tsx';
import { useAsk } from '../../state/live.ts';
import type { useScheduleEditor } from '../../widgets/schedule_editor.tsx';
import { SERVER_LOCATION, STATES } from '../../widgets/uptime_settings.ts';
import { DebouncedBacktest } from './debounced_backtest.tsx';

const sentence = (text?: string | null): string =>
  text ? `${text[0]!.toUpperCase()}${inert(text.slice(1))}.` : '';

function States({
  result: { runs, from_ms, to_ms, why },
  method,
}: {
  result: Backtest;
  method: string;
}) {
  const summary = `Last ${lasted(to_ms - from_ms)}: ${runText(runs[0]!)}`;
  return (
    <>
      <b class="small" role="status">
        {summary}
      </b>
      <Strip
        segs={segsOf(runs[0]!.segments)}
        fromMs={from_ms}
        toMs={to_ms}
        label={summary}
        h={18}
      />
      <p class="small dim break">
        {method} {sentence(why)}
      </p>
    </>
  );
}

export function ScriptBacktest({ editor }: { editor: ReturnType<typeof useScheduleEditor> }) {
  const { script, interval_ms, delay_ms } = editor.d;
  if (!script.trim())
    return <p class="small dim">Enter a script to see when the alarm would have fired.</p>;
  return (
    <DebouncedBacktest
      settings={{ name: 'backtest', script, interval_ms, delay_ms }}
      run={(settings, signal) => backtestSchedule(settings, signal).catch(editor.rethrow)}
    >
      {(result) =>
        result.series ? (
          <States
            result={result}
            method="The script ran on each past window and exported nothing."
          />
        ) : (
          <Empty icon="clock" title="No data to test against">
            {sentence(result.why)}
          </Empty>
        )
      }
    </DebouncedBacktest>
  );
}

interface UptimeProps {
  settings: MonitorSettings;
  /** False while the user types the target. A partial address may be someone else's host. */
  isTargetFinal: boolean;
}

export function UptimeBacktest({ settings, isTargetFinal }: UptimeProps) {
  if (settings.type === 'heartbeat')
    return (
      <p class="small dim">
        There is no history, because the job gets its ping URL when you create the alarm.
      </p>
    );
  if (!settings.target) return <p class="small dim">Enter a target to test it.</p>;
  const unnamed = { ...settings, name: 'backtest' };
  return (
    <DebouncedBacktest settings={unnamed} run={backtestMonitor}>
      {(result) => (
        <>
          {result.series ? (
            <States
              result={result}
              method={`Replayed from the results of the monitor “${result.monitor}”.`}
            />
          ) : (
            <b class="small" role="status">
              There is no history for this target.
            </b>
          )}
          {can('monitors.write') && (
            <SingleCheck
              key={settings.target}
              settings={unnamed}
              isAutomatic={
                !result.series && isTargetFinal && !!settings.locations?.includes(SERVER_LOCATION)
              }
            />
          )}
        </>
      )}
    </DebouncedBacktest>
  );
}

/** The settings that affect a single check. */
const checkKey = ({
  interval_ms,
  retries,
  retry_interval_ms,
  locations,
  ...rest
}: MonitorSettings): string => JSON.stringify(rest);

function SingleCheck({
  settings,
  isAutomatic,
}: {
  settings: MonitorSettings;
  isAutomatic: boolean;
}) {
  const [checked, setChecked] = useState<MonitorSettings | null>(null),
    l = useAsk(checked && ((s) => testMonitor(checked, s)), [checked]).value;
  useEffect(() => {
    if (isAutomatic && !checked) setChecked(settings);
  }, [isAutomatic]);
  return (
    <>
      {checked && (
        <Panel l={l.loading ? { ...l, data: null } : l} what="the check" rows={1}>
          {({ state, reason, duration_ms = 0 }) => (
            <p class="small break" role="status">
              <span class="st">
                <Glyph s={STATES[state][0]} />
                <b>{STATES[state][1]}</b>
              </span>{' '}
              One check from the server took {fmt(duration_ms, 'milliseconds')}. {sentence(reason)}
              {checkKey(checked) !== checkKey(settings) && ' The settings have changed since then.'}
            </p>
          )}
        </Panel>
      )}
      <button type="button" class="ctl sm" onClick={() => setChecked({ ...settings })}>
        Check now
      </button>
    </>
  );
}
