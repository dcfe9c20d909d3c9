// How many lines were logged, by level, in columns over time. A drag chooses a time.
import { useEffect, useRef, useState } from 'preact/hooks';
import { LEVELS, type Level } from '../lib/logs/line.ts';
import { countOver } from '../lib/logs/logql.ts';
import { timeLabel, timeTicks, yScale } from '../lib/ticks.ts';
import { clock } from '../lib/timespec.ts';
import { fmt, plural, whole } from '../lib/units.ts';
import { ALARM_WINDOW_S } from '../state/chart_actions.ts';
import { dark, token } from '../state/theme.ts';
import { fit } from './canvas.ts';
import { SELECTION_KEYS, useSelection } from './selection.tsx';
import { UnusualButton } from '../parts/unusual_button.tsx';

const LEFT = 48,
  RIGHT = 16,
  TOP = 8,
  BOTTOM = 20;
export const LEVEL_TOKEN: Record<Level, string> = {
  error: 'alarm',
  warn: 'warn',
  info: 'quiet',
  debug: 'line-2',
};
/** From the ground up: what is news stands on top. */
const STACK: readonly Level[] = [...LEVELS].reverse();

export interface Columns {
  stepMs: number;
  timesMs: readonly number[];
  levels: Record<Level, readonly number[]>;
  total: number;
}

export function VolumeChart({
  v,
  query,
  height,
  onBrush,
}: {
  v: Columns;
  /** The LogQL that selects the lines. */
  query: string;
  height: number;
  onBrush: (fromMs: number, toMs: number) => void;
}) {
  const canvas = useRef<HTMLCanvasElement>(null),
    [tip, setTip] = useState<{ x: number; column: number } | null>(null);
  const columns = v.timesMs.length,
    fromMs = v.timesMs[0] ?? 0,
    toMs = fromMs + columns * v.stepMs,
    sums = v.timesMs.map((_, i) => STACK.reduce((n, l) => n + v.levels[l][i]!, 0)),
    scale = yScale(0, Math.max(1, ...sums), 'count', false, 3),
    isDark = dark.value;
  const draw = useRef((): void => undefined);
  draw.current = () => {
    const f = canvas.current && fit(canvas.current);
    if (!f) return;
    const { g, w, h } = f,
      cw = (w - LEFT - RIGHT) / columns,
      y = (n: number): number => h - BOTTOM - (n / scale.max) * (h - TOP - BOTTOM);
    g.font = '11px ' + getComputedStyle(canvas.current!).fontFamily;
    g.textBaseline = 'middle';
    g.textAlign = 'right';
    for (const t of scale.ticks.filter(Number.isInteger)) {
      const at = Math.round(y(t)) + 0.5;
      g.strokeStyle = token('grid');
      g.beginPath();
      g.moveTo(LEFT, at);
      g.lineTo(w - RIGHT, at);
      g.stroke();
      g.fillStyle = token('text-3');
      g.fillText(fmt(t), LEFT - 8, at);
    }
    const { step, ticks } = timeTicks(fromMs, toMs, w < 500 ? 4 : 8);
    g.textAlign = 'center';
    for (const t of ticks) {
      const label = timeLabel(t, step),
        at = LEFT + ((t - fromMs) / v.stepMs) * cw;
      g.fillText(label, Math.min(w - g.measureText(label).width / 2, Math.max(LEFT, at)), h - 8);
    }
    const gap = cw > 3 ? 1 : 0;
    for (const l of STACK) {
      g.fillStyle = token(LEVEL_TOKEN[l]);
      v.levels[l].forEach((n, i) => {
        if (!n) return;
        const below = STACK.slice(0, STACK.indexOf(l)).reduce((s, x) => s + v.levels[x][i]!, 0),
          bottom = y(below),
          x0 = Math.round(LEFT + i * cw),
          x1 = Math.round(LEFT + (i + 1) * cw) - gap;
        // One line among thousands is still seen.
        const tall = Math.max(1.5, bottom - y(below + n));
        g.fillRect(x0, bottom - tall, Math.max(1, x1 - x0), tall);
      });
    }
  };
  useEffect(() => draw.current(), [v, isDark]);
  useEffect(() => {
    const seen = new ResizeObserver(() => draw.current());
    seen.observe(canvas.current!);
    return () => seen.disconnect();
  }, []);
  const columnAt = (ms: number): number =>
      Math.min(columns - 1, Math.floor((ms - fromMs) / v.stepMs)),
    queries = [
      { query: `sum(${countOver(query, `${ALARM_WINDOW_S}s`)})`, language: 'logql' },
    ] as const;
  const selection = useSelection({
    fromMs,
    toMs,
    stepMs: v.stepMs,
    plot: () => canvas.current,
    margins: [LEFT, RIGHT],
    queries,
    onSelect: (r) => onBrush(r.fromMs, r.toMs),
    onClick(atMs) {
      const column = columnAt(atMs);
      if (sums[column]) onBrush(v.timesMs[column]!, v.timesMs[column]! + v.stepMs);
    },
  });
  const i = tip?.column ?? -1;
  return (
    <div class="rel dur" ref={selection.box} {...selection.pointer}>
      <canvas
        ref={canvas}
        style={{ height: `${height}px` }}
        role="img"
        aria-label={`Log volume: ${plural(v.total, 'line')}, ${whole(v.levels.error.reduce((a, b) => a + b, 0))} of them errors. ${SELECTION_KEYS} Press v for the table view.`}
        {...selection.keyboard}
        onPointerMove={(e) =>
          setTip({
            x: Math.min(e.offsetX + 14, e.currentTarget.clientWidth - 190),
            column: columnAt(selection.timeAt(e)),
          })
        }
        onPointerLeave={() => setTip(null)}
      />
      {selection.overlay}
      <UnusualButton title="Log volume" unit="count" queries={queries} />
      {tip && !selection.overlay && sums[i]! > 0 && (
        <div class="tip" style={{ left: `${tip.x}px`, top: `${TOP}px` }}>
          <div class="t">{clock(v.timesMs[i]!, toMs, true)}</div>
          <b>{plural(sums[i]!, 'line')}</b>
          {LEVELS.filter((l) => v.levels[l][i]).map((l) => (
            <div key={l}>
              {whole(v.levels[l][i]!)} {l}
            </div>
          ))}
        </div>
      )}
    </div>
  );
}
