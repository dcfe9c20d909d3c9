// Lines as a file: all that the query finds in the range, up to a limit that is told.
import { findLines, within } from '../../api/logs.ts';
import { messageOf } from '../../api/http.ts';
import { plainText, toCsv } from '../../lib/csv.ts';
import { fieldsObject, inert, levelOf, lineObject, serviceOf } from '../../lib/logs/line.ts';
import { readAllLines } from '../../lib/logs/paging.ts';
import type { Range } from '../../lib/timespec.ts';
import { plural, whole } from '../../lib/units.ts';
import { saveFile } from '../../state/save_file.ts';
import { toast } from '../../state/toast.ts';

/** `pageMost` is the server's limit for one response. */
const SIZES = { page: 5000, pageMost: 100_000, most: 200_000 };

/** Nothing in it acts when a terminal prints the file; for a program the texts are the same. */
const json = (o: object): string =>
  JSON.stringify(o).replace(
    /[\u007f-\u009f\u200b-\u200f\u202a-\u202e\u2060-\u2069\ufeff]/g,
    (c) => '\\u' + c.charCodeAt(0).toString(16).padStart(4, '0'),
  );

export async function saveLines(kind: 'csv' | 'ndjson', query: string, r: Range): Promise<void> {
  try {
    const { start, end: last } = within(r),
      warnings: string[] = [],
      { rows, more, overfull } = await readAllLines(
        async (end, limit) => {
          const page = await findLines({ query, start, end, limit });
          warnings.push(...page.warnings);
          return page.rows;
        },
        last,
        SIZES,
      ),
      incomplete = more || overfull > 0 || warnings.length > 0;
    saveFile(
      'logs.' + kind,
      kind === 'csv'
        ? // The mark lets spreadsheets read the text as UTF-8.
          '\ufeff' +
            toCsv({
              head: ['time', 'level', 'service', 'line', 'labels'],
              rows: rows.map((x) => [
                lineObject(x).timestamp as string,
                levelOf(x),
                inert(serviceOf(x)),
                plainText(inert(x.text)),
                json(fieldsObject(x)),
              ]),
            })
        : rows.map((x) => json(lineObject(x)) + '\n').join(''),
      kind === 'csv' ? 'text/csv;charset=utf-8' : 'application/x-ndjson',
    );
    toast({
      // Errors stay on the screen until they are dismissed.
      kind: incomplete ? 'error' : 'info',
      text: `${plural(rows.length, 'line')} saved${incomplete ? '; the export is incomplete' : ''}`,
      detail: overfull
        ? `More than ${whole(SIZES.pageMost)} lines have the same timestamp. Add a filter to export them in parts.`
        : more
          ? 'These are the newest lines. Export an earlier time range to get the others.'
          : warnings[0],
    });
  } catch (e) {
    toast({ kind: 'error', text: 'Export failed', detail: messageOf(e) });
  }
}
