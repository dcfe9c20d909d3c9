// How long the disk lasts, in the words that Home and Status share. Pure.
import { plural, whole } from './units.ts';

export interface DiskFacts {
  disk: { days_to_full: number | null };
  stores: readonly { id: string; bytes_per_day: number | null }[];
}
const YEARS_FROM = 730,
  YEARS_MOST = 10;

/** `big` and `unit` for a tile, `text` for a sentence. */
export function diskLasts(s: DiskFacts): { big: string; unit: string; text: string } {
  const days = s.disk.days_to_full;
  if (days == null) {
    // growth is known once the store has sealed its first files
    const known = s.stores.some((x) => x.id === 'metric' && x.bytes_per_day != null);
    return known
      ? { big: '∞', unit: 'not growing', text: 'not growing' }
      : { big: '–', unit: 'forecast pending', text: 'forecast pending' };
  }
  if (days > YEARS_FROM) {
    const years = Math.floor(days / 365),
      n = years > YEARS_MOST ? `${YEARS_MOST}+` : whole(years);
    return { big: n, unit: 'years', text: `full in ${n} years` };
  }
  const n = Math.floor(days);
  return { big: whole(n), unit: n === 1 ? 'day' : 'days', text: `full in ${plural(n, 'day')}` };
}
