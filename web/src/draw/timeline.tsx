// A state timeline: one lane per series, with a block for each period of one state.
import { useRef } from 'preact/hooks';
import type { State } from '../lib/dash/display.ts';
import { timeLabel, timeTicks } from '../lib/ticks.ts';
import { fullTime, lasted, type Range } from '../lib/timespec.ts';
import { plural } from '../lib/units.ts';
import { Mid } from '../parts/mid.tsx';
import { toneClass } from './gauge.tsx';
import { SELECTION_KEYS, useSelection } from './selection.tsx';

const NAME_PX = 132, // .timeline-lane's first column
  TICK_PX = 64,
  CHARACTER_PX = 7,
  COLORS = 8;

interface Props extends Range {
  title: string;
  lanes: readonly { name: string; states: readonly State[] }[];
  stepMs: number;
  width: number;
  onZoom: (fromMs: number, toMs: number) => void;
  onBack: () => void;
}
export function Timeline({ title, lanes, fromMs, toMs, stepMs, width, onZoom, onBack }: Props) {
  const plot = useRef<HTMLDivElement>(null),
    selection = useSelection({
      fromMs,
      toMs,
      stepMs,
      plot: () => plot.current,
      margins: [NAME_PX, 0],
      onSelect: (r) => onZoom(r.fromMs, r.toMs),
    }),
    share = (ms: number): number => (ms - fromMs) / (toMs - fromMs),
    { ticks, step } = timeTicks(fromMs, toMs, Math.max(2, Math.floor((width - NAME_PX) / TICK_PX))),
    tones = new Map(lanes.flatMap((lane) => lane.states.map((s) => [s.text, s.tone] as const))),
    colors = new Map(
      [...tones].sort().map(([text, tone], i) => [text, toneClass(tone) || `s${(i % COLORS) + 1}`]),
    );
  return (
    <div
      class="timeline rel"
      role="group"
      aria-label={`${title}. ${SELECTION_KEYS}`}
      ref={selection.box}
      {...selection.keyboard}
      {...selection.pointer}
      onDblClick={onBack}
    >
      <div class="timeline-lanes" ref={plot}>
        {lanes.map(({ name, states }, i) => (
          <div
            class="timeline-lane"
            key={i}
            role="img"
            aria-label={`${name}: ${plural(states.length, 'period')}, last ${states.at(-1)?.text ?? 'unknown'}`}
          >
            <Mid text={name} />
            <div>
              {states.map((s) => {
                const size = share(s.toMs) - share(s.fromMs);
                return (
                  <span
                    key={s.fromMs}
                    class={`timeline-state ${colors.get(s.text)}`}
                    style={{ left: `${share(s.fromMs) * 100}%`, width: `${size * 100}%` }}
                    title={`${name}: ${s.text} for ${lasted(s.toMs - s.fromMs)} from ${fullTime(s.fromMs)}`}
                  >
                    {size * (width - NAME_PX) > (s.text.length + 1) * CHARACTER_PX && (
                      <b>{s.text}</b>
                    )}
                  </span>
                );
              })}
            </div>
          </div>
        ))}
      </div>
      <div class="timeline-axis" aria-hidden="true">
        {ticks.map((ms) => (
          <span key={ms} style={{ left: `${share(ms) * 100}%` }}>
            {timeLabel(ms, step)}
          </span>
        ))}
      </div>
      {colors.size <= COLORS && (
        <div class="prow wrap">
          {[...colors].map(([text, color]) => (
            <span key={text}>
              <span class={`sw ${color}`} /> {text}
            </span>
          ))}
        </div>
      )}
      {selection.overlay}
    </div>
  );
}
