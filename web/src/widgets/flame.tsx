// The flame graph widget: one CPU profile or a comparison of two, and what to do about missing frames.
import { useMemo, useState } from 'preact/hooks';
import { Flame, type FlameStyle } from '../draw/flame.tsx';
import { Colours } from '../lib/color.ts';
import { changeOf, shareOf, type Comparison, type Hint, type Profile } from '../lib/pxl/stacks.ts';
import { fmt, plural } from '../lib/units.ts';
import { CodeSpans } from '../parts/code_spans.tsx';
import { SCROLLABLE } from '../parts/scrollable.ts';
import { scriptHref } from './links.tsx';

const COLOURS = { more: 4, less: 1, same: 8 },
  // Smaller shares and changes are mostly sampling noise.
  SHARE_MIN = 0.01;

const points = (change: number): string =>
  `${change < 0 ? '−' : '+'}${Math.abs(change * 100).toFixed(1)} pp`;

function Hints({ hints }: { hints: readonly Hint[] }) {
  const shown = hints.filter((h) => h.share >= SHARE_MIN);
  if (!shown.length) return null;
  return (
    <ul class="px-notice px-flame-hints" aria-label="Missing frames">
      {shown.map(({ service, text, share }) => (
        <li key={`${text};${service}`}>
          {service && <b>{service}: </b>}Frames are missing in {fmt(share, 'ratio')} of samples:{' '}
          <CodeSpans text={text} />.
        </li>
      ))}
    </ul>
  );
}

function Legend({ comparison: { current, baseline } }: { comparison: Comparison }) {
  if (!baseline[0]) return <span>The baseline has no samples. Change its offset or version.</span>;
  if (!current[0])
    return <span>Only the baseline has samples. Change the time range or version.</span>;
  return (
    <>
      <span>
        {plural(current[0], 'sample')}, baseline {plural(baseline[0], 'sample')}
      </span>
      <span>
        <span class={`s${COLOURS.more}`}>■</span> Larger share than in the baseline
      </span>
      <span>
        <span class={`s${COLOURS.less}`}>■</span> Smaller share
      </span>
      <span class="faint">Width is the average of both shares. pp: percentage points.</span>
    </>
  );
}

function styleIn(comparison: Comparison, call: number): FlameStyle {
  const change = changeOf(comparison, call),
    larger = Math.max(shareOf(comparison.current, call), shareOf(comparison.baseline, call));
  if (Math.abs(change) < SHARE_MIN) return { colour: COLOURS.same, opacity: 0.12, note: '' };
  return {
    colour: change > 0 ? COLOURS.more : COLOURS.less,
    opacity: 0.12 + (0.33 * Math.abs(change)) / larger,
    note: points(change),
  };
}

export function FlameWidget({ data }: { data: Profile }) {
  const { calls, differences, comparison, hints, service } = data,
    [palette] = useState(() => new Colours()),
    samples = comparison?.current[0] ?? calls[0]!.total;
  const colours = useMemo(() => {
    const services = [...new Set(calls.map((c) => c.service))].filter(Boolean),
      assigned = palette.assign(services);
    return new Map(services.map((name, i) => [name, assigned[i]!]));
  }, [calls]);
  const detail = (i: number): string => {
    if (comparison) {
      const side = (sums: number[]) =>
        `${fmt(shareOf(sums, i), 'ratio')} (${plural(sums[i]!, 'sample')})`;
      return `${side(comparison.current)}, baseline ${side(comparison.baseline)}, ${points(changeOf(comparison, i))}`;
    }
    const { total, self } = calls[i]!,
      text = `${plural(total, 'sample')} (${fmt(total / samples, 'ratio')}), ${fmt(self)} self`;
    return differences ? `${text}, difference ${fmt(differences[i])}` : text;
  };
  return (
    <div class="dp-table" {...SCROLLABLE}>
      <Hints hints={hints} />
      <div class="px-flame-bar">
        {comparison ? (
          <Legend comparison={comparison} />
        ) : (
          <a
            class="link"
            href={scriptHref({ script: 'perf_flamegraph_diff', args: service ? { service } : {} })}
          >
            Compare time ranges or versions
          </a>
        )}
      </div>
      <Flame
        calls={calls}
        colours={colours}
        styleOf={comparison ? (i) => styleIn(comparison, i) : undefined}
        texts={{
          summary: `Flame graph of ${plural(samples, 'sample')}. Press v for a table.`,
          label: (i) => calls[i]!.name,
          detail,
        }}
      />
    </div>
  );
}
