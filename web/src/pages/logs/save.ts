// Lines as a file: all that the query finds in the range, up to a limit that is told.
import { findLines, within } from '../../api/logs.ts';
import { messageOf } from '../../api/http.ts';
import { plainText, toCsv } from '../../lib/csv.ts';
import {
  following,
  inert,
  levelOf,
  lineObject,
  serviceOf,
  tied,
  type LogRow,
} from '../../lib/logs/line.ts';
import type { Range } from '../../lib/timespec.ts';
import { whole } from '../../lib/units.ts';
import { saveFile } from '../../state/save_file.ts';
import { toast } from '../../state/toast.ts';

const AT_ONCE = 5000,
  SAVED_MOST = 200_000;

/** Nothing in it acts when a terminal prints the file; for a program the texts are the same. */
const json = (o: object): string =>
  JSON.stringify(o).replace(
    /[\u007f-\u009f\u200b-\u200f\u202a-\u202e\u2060-\u2069\ufeff]/g,
    (c) => '\\u' + c.charCodeAt(0).toString(16).padStart(4, '0'),
  );

async function all(query: string, r: Range): Promise<{ rows: LogRow[]; more: boolean }> {
  const rows: LogRow[] = [],
    { start } = within(r);
  let { end } = within(r);
  for (;;) {
    const next = await findLines({ query, start, end, limit: AT_ONCE });
    for (const x of following(rows, next.rows)) rows.push(x);
    // More lines of one nanosecond than an answer holds cannot be told apart by time.
    if (!next.more || rows.length >= SAVED_MOST || tied(rows) >= AT_ONCE)
      return { rows, more: next.more };
    end = String(BigInt(rows[rows.length - 1]!.timeNs) + 1n);
  }
}

export async function saveLines(kind: 'csv' | 'ndjson', query: string, r: Range): Promise<void> {
  try {
    const { rows, more } = await all(query, r);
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
                json({ ...x.stream, ...x.sent, ...x.read }),
              ]),
            })
        : rows.map((x) => json(lineObject(x)) + '\n').join(''),
      kind === 'csv' ? 'text/csv;charset=utf-8' : 'application/x-ndjson',
    );
    toast({
      kind: 'info',
      text: `${whole(rows.length)} lines saved`,
      detail: more ? 'These are the newest ones. A shorter time saves the others.' : undefined,
    });
  } catch (e) {
    toast({ kind: 'error', text: 'Export failed', detail: messageOf(e) });
  }
}
