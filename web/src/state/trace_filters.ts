// Parses typed trace filters with the attribute names of the selected time range.
import { attributesSeen } from '../api/traces.ts';
import { needsAttributes, readFilters, type Groups } from '../lib/trace/filters.ts';
import { range } from './time.ts';

export async function typedFilters(text: string): Promise<Groups> {
  const seen = needsAttributes(text) ? await attributesSeen(range.peek()).catch(() => []) : [];
  return readFilters(
    text,
    seen.map((a) => a.name),
  );
}
