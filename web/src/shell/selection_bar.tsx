// Offers "What changed?" for the range that was selected on a chart.
import { useLayoutEffect, useRef } from 'preact/hooks';
import { clock } from '../lib/timespec.ts';
import { Ico } from '../parts/icon.tsx';
import { whatChangedHref } from '../state/cause_links.ts';
import { chartSelection, type ChartSelection } from '../state/chart_actions.ts';
import { useQueryEntity } from '../state/markers.tsx';
import { now } from '../state/time.ts';

const SECONDS_BELOW_MS = 600_000;

export default function SelectionBar({ range, entity, queries, focusFrom }: ChartSelection) {
  const link = useRef<HTMLAnchorElement>(null),
    queried = useQueryEntity(entity ? [] : queries.map((q) => q.query)),
    time = (ms: number): string =>
      clock(ms, now.value, range.toMs - range.fromMs < SECONDS_BELOW_MS);
  useLayoutEffect(() => {
    if (focusFrom) link.current?.focus();
  }, [focusFrom, range]);
  const dismiss = (): void => {
    chartSelection.value = null;
    focusFrom?.focus();
  };
  return (
    <section
      class="toast selection-bar"
      aria-label="Selected range"
      onKeyDown={(e) => {
        if (e.key !== 'Escape') return;
        e.stopPropagation();
        dismiss();
      }}
    >
      <span role="status">
        {time(range.fromMs)} – {time(range.toMs)}
      </span>
      <a ref={link} class="ctl sm primary" href={whatChangedHref(range, entity ?? queried)}>
        What changed?
      </a>
      <button type="button" class="ctl sm ghost icon" aria-label="Dismiss" onClick={dismiss}>
        <Ico n="x" s />
      </button>
    </section>
  );
}
