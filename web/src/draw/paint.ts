// What a chart paints beside its lines: limits, shaded times, the chosen part; and its colours.
import type uPlot from 'uplot';
import { fmt, type Unit } from '../lib/units.ts';
import type { Marker } from '../state/page_markers.ts';
import { token } from '../state/theme.ts';

/** A line across at a value, in the colour of its token. */
export interface Limit {
  value: number;
  token: string;
  word?: string;
}
/** A time to be told apart: in ALARM. */
export interface Shade {
  fromMs: number;
  toMs: number;
  token: string;
}
/** An expected range at each time of a chart. A missing bound leaves that side open. */
export interface Band {
  lower: readonly (number | null)[];
  upper: readonly (number | null)[];
}
export type { Marker };
export const colourOf = (c: number): string => (c ? token('s' + c) : token('s8'));

/** Points with no neighbour, which a line alone would not show. */
export function lonely(values: ArrayLike<number | null | undefined>): number[] {
  const out: number[] = [];
  for (let i = 0; i < values.length; i++)
    if (values[i] != null && values[i - 1] == null && values[i + 1] == null) out.push(i);
  return out;
}

export function fade(colour: string, alpha: number): string {
  const m = /rgba?\(([\d.]+)[, ]+([\d.]+)[, ]+([\d.]+)/.exec(colour);
  return m ? `rgba(${m[1]}, ${m[2]}, ${m[3]}, ${alpha})` : colour;
}

export function paintLimit(u: uPlot, l: Limit, unit: Unit): void {
  const { ctx, bbox } = u,
    y = Math.round(u.valToPos(l.value, 'y', true)),
    dpr = devicePixelRatio;
  if (y < bbox.top || y > bbox.top + bbox.height) return;
  ctx.save();
  ctx.strokeStyle = ctx.fillStyle = token(l.token);
  ctx.lineWidth = dpr;
  ctx.setLineDash([5 * dpr, 3 * dpr]);
  ctx.beginPath();
  ctx.moveTo(bbox.left, y + 0.5);
  ctx.lineTo(bbox.left + bbox.width, y + 0.5);
  ctx.stroke();
  ctx.font = `${11 * dpr}px ${getComputedStyle(document.body).fontFamily}`;
  ctx.textAlign = 'right';
  ctx.textBaseline = y - bbox.top < 16 * dpr ? 'top' : 'bottom';
  const words = (l.word ? l.word + ' ' : '') + fmt(l.value, unit),
    wide = ctx.measureText(words).width,
    below = ctx.textBaseline === 'top';
  ctx.fillStyle = fade(token('surface'), 0.75);
  ctx.fillRect(
    bbox.left + bbox.width - 6 * dpr - wide,
    y + (below ? 1 : -15) * dpr,
    wide + 4 * dpr,
    14 * dpr,
  );
  ctx.fillStyle = token(l.token);
  ctx.fillText(
    words,
    bbox.left + bbox.width - 4 * dpr,
    y + (ctx.textBaseline === 'top' ? 3 : -2) * dpr,
  );
  ctx.restore();
}

/** A label that would overlap an earlier one is omitted. */
export function paintMarkers(u: uPlot, markers: readonly Marker[]): void {
  const labeled: [number, number][] = [];
  for (const m of markers) paintMarker(u, m, labeled);
}

function paintMarker(u: uPlot, m: Marker, labeled: [number, number][]): void {
  const { ctx, bbox } = u,
    x = Math.round(u.valToPos(m.atMs, 'x', true)),
    dpr = devicePixelRatio,
    onRight = x > bbox.left + bbox.width / 2;
  if (x < bbox.left || x > bbox.left + bbox.width) return;
  ctx.save();
  ctx.strokeStyle = ctx.fillStyle = token('bronze');
  ctx.lineWidth = dpr;
  ctx.setLineDash([3 * dpr, 3 * dpr]);
  ctx.beginPath();
  ctx.moveTo(x + 0.5, bbox.top);
  ctx.lineTo(x + 0.5, bbox.top + bbox.height);
  ctx.stroke();
  ctx.font = `${11 * dpr}px ${getComputedStyle(document.body).fontFamily}`;
  ctx.textAlign = onRight ? 'right' : 'left';
  ctx.textBaseline = 'bottom';
  const width = ctx.measureText(m.label).width + 8 * dpr,
    left = onRight ? x - width : x;
  if (labeled.every(([from, to]) => left >= to || left + width <= from)) {
    labeled.push([left, left + width]);
    ctx.fillText(m.label, x + (onRight ? -4 : 4) * dpr, bbox.top + bbox.height - 2 * dpr);
  }
  ctx.restore();
}

export function paintBand(u: uPlot, band: Band, colour: string): void {
  const { ctx, bbox } = u,
    times = u.data[0],
    x = (i: number): number =>
      u.valToPos(times[Math.min(Math.max(i, 0), times.length - 1)]!, 'x', true),
    y = (v: number | null | undefined, edge: number): number =>
      v == null ? edge : u.valToPos(v, 'y', true);
  ctx.save();
  ctx.beginPath();
  ctx.rect(bbox.left, bbox.top, bbox.width, bbox.height);
  ctx.clip();
  ctx.beginPath();
  for (let i = 0; i < times.length; i++) {
    if (band.lower[i] == null && band.upper[i] == null) continue;
    const left = Math.floor((x(i - 1) + x(i)) / 2),
      right = Math.floor((x(i) + x(i + 1)) / 2),
      top = y(band.upper[i], bbox.top);
    if (right > left)
      ctx.rect(left, top, right - left, y(band.lower[i], bbox.top + bbox.height) - top);
  }
  ctx.fillStyle = fade(colour, 0.2);
  ctx.fill();
  ctx.restore();
}

export function paintShade(u: uPlot, s: Shade): void {
  const { ctx, bbox } = u,
    x0 = Math.max(bbox.left, u.valToPos(s.fromMs, 'x', true)),
    x1 = Math.min(
      bbox.left + bbox.width,
      Math.max(x0 + devicePixelRatio, u.valToPos(s.toMs, 'x', true)),
    );
  if (x1 <= x0) return;
  ctx.save();
  ctx.fillStyle = fade(token(s.token), 0.12);
  ctx.fillRect(x0, bbox.top, x1 - x0, bbox.height);
  ctx.restore();
}

/** A diamond with a rim, on the edge when its value lies beyond the axis. The place of its middle in CSS pixels. */
export function placeOfMark(u: uPlot, m: { timeMs: number; value: number }): [number, number] {
  const high = u.over.clientHeight;
  return [
    u.valToPos(m.timeMs, 'x'),
    Math.max(MARK_PX, Math.min(high - MARK_PX, u.valToPos(m.value, 'y'))),
  ];
}
const MARK_PX = 4.5;
export function paintMark(u: uPlot, m: { timeMs: number; value: number }, colour: string): void {
  const { ctx, bbox } = u,
    dpr = devicePixelRatio,
    [left, top] = placeOfMark(u, m),
    x = bbox.left + left * dpr,
    y = bbox.top + top * dpr,
    r = MARK_PX * dpr;
  if (left < 0 || left > u.over.clientWidth) return;
  ctx.save();
  ctx.beginPath();
  ctx.moveTo(x, y - r);
  ctx.lineTo(x + r, y);
  ctx.lineTo(x, y + r);
  ctx.lineTo(x - r, y);
  ctx.closePath();
  ctx.fillStyle = colour;
  ctx.strokeStyle = token('surface');
  ctx.lineWidth = 1.5 * dpr;
  ctx.stroke();
  ctx.fill();
  ctx.restore();
}

export function paintBrush(u: uPlot, b: { fromMs: number; toMs: number }): void {
  const { ctx, bbox } = u,
    x0 = Math.max(bbox.left, u.valToPos(b.fromMs, 'x', true)),
    x1 = Math.min(bbox.left + bbox.width, u.valToPos(b.toMs, 'x', true));
  if (x1 <= x0) return;
  ctx.save();
  ctx.fillStyle = fade(token('bronze'), 0.1);
  ctx.fillRect(x0, bbox.top, x1 - x0, bbox.height);
  ctx.fillStyle = token('bronze');
  ctx.fillRect(x0, bbox.top, devicePixelRatio, bbox.height);
  ctx.fillRect(x1 - devicePixelRatio, bbox.top, devicePixelRatio, bbox.height);
  ctx.restore();
}
