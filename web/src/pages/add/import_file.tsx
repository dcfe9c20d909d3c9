// A file of the browser: what would be stored of it is shown first, then it is stored.
import { useEffect, useRef, useState } from 'preact/hooks';
import { ask, messageOf, qs } from '../../api/http.ts';
import { fullTime } from '../../lib/timespec.ts';
import { plural } from '../../lib/units.ts';
import { Choose } from '../../parts/choose.tsx';
import { Copyable } from '../../parts/copyable.tsx';
import { Glyph } from '../../parts/state.tsx';
import { toast } from '../../state/toast.ts';
import { href } from '../../state/url.ts';

/** Below the server's own limit of a body; larger files go in parts by the command line. */
const BYTES_MAX = 30 << 20;

interface Trial {
  samples: number;
  series: number;
  first_ms?: number;
  last_ms?: number;
  lines_refused: number;
  samples_refused: number;
  first_refusal?: string;
  format?: string;
  separator?: string;
  decimal?: string;
  dates?: string;
  titles?: readonly string[];
  shown: readonly { series: string; time_ms: number; value: string }[];
}
interface Options {
  format: string;
  separator: string;
  decimal: string;
  dates: string;
  zone: string;
}
const NOTHING: Options = { format: '', separator: '', decimal: '', dates: '', zone: '' };

const KINDS = [
  ['csv', 'CSV', '/api/v1/import/csv'],
  ['text', 'Prometheus text', '/api/v1/import/prometheus'],
  ['json', 'JSON lines', '/api/v1/import'],
] as const;
const kindOf = (name: string): string =>
  /\.(jsonl|ndjson|json)$/i.test(name) ? 'json' : /\.(txt|prom)$/i.test(name) ? 'text' : 'csv';

const send = async <T,>(kind: string, file: File, o: Options, dry: boolean): Promise<T> => {
  const path = KINDS.find(([id]) => id === kind)![2];
  const query = qs({ ...(kind === 'csv' ? { ...o } : {}), dry: dry ? '1' : undefined });
  return (await ask<{ data: T }>(path + query, { method: 'POST', raw: file })).body?.data as T;
};

/** The browser's distance from UTC on that day, as `+01:00`. */
const ownZone = (ms: number): string => {
  const m = -new Date(ms).getTimezoneOffset(),
    two = (n: number): string => String(Math.floor(n)).padStart(2, '0');
  return `${m < 0 ? '-' : '+'}${two(Math.abs(m) / 60)}:${two(Math.abs(m) % 60)}`;
};

export function ImportTab() {
  const [file, setFile] = useState<File | null>(null),
    [kind, setKind] = useState('csv'),
    [o, setO] = useState<Options>(NOTHING),
    [trial, setTrial] = useState<Trial | null>(null),
    [error, setError] = useState(''),
    [busy, setBusy] = useState(false),
    round = useRef(0);
  const set = (more: Partial<Options>): void => setO({ ...o, ...more });
  useEffect(() => {
    if (!file) return;
    const mine = ++round.current;
    setError('');
    if (file.size > BYTES_MAX) {
      setTrial(null);
      setError(
        'This file is too large for the browser. Use belfry import, which uploads it in batches.',
      );
      return;
    }
    send<Trial>(kind, file, o, true).then(
      (t) => mine === round.current && setTrial(t),
      (e) => {
        if (mine !== round.current) return;
        setTrial(null);
        setError(messageOf(e));
      },
    );
  }, [file, kind, o]);
  const store = (): void => {
    if (!file || !trial) return;
    setBusy(true);
    send(kind, file, { ...o, format: o.format || (trial.format ?? '') }, false)
      .then(
        () => toast({ kind: 'ok', text: `${plural(trial.samples, 'sample')} imported` }),
        (e) => toast({ kind: 'error', text: 'The import is incomplete', detail: messageOf(e) }),
      )
      .finally(() => setBusy(false));
  };
  const refused = trial ? trial.lines_refused + trial.samples_refused : 0;
  return (
    <>
      <header>
        <h2>Import a file</h2>
        <span class="sub">preview the samples before importing them</span>
      </header>
      <div class="pbox">
        <div class="prow">
          <input
            type="file"
            aria-label="Metrics file"
            accept=".csv,.tsv,.txt,.prom,.json,.jsonl,.ndjson,text/*"
            onChange={(e) => {
              const f = e.currentTarget.files?.[0] ?? null;
              setTrial(null);
              setO(NOTHING);
              if (f) setKind(kindOf(f.name));
              setFile(f);
            }}
          />
          <Choose
            label="File format"
            value={kind}
            options={KINDS.map(([id, title]) => [id, title] as const)}
            onPick={setKind}
          />
        </div>
        {file && kind === 'csv' && (
          <label class="step">
            <span class="small dim">Columns</span>
            <input
              class="inp mono"
              spellcheck={false}
              placeholder="1:time:date,2:label:room,3:metric:temperature"
              value={o.format || (trial?.format ?? '')}
              onChange={(e) => set({ format: e.currentTarget.value.trim() })}
            />
          </label>
        )}
        {file && kind === 'csv' && (
          <div class="prow small">
            <Choose
              label="Separator"
              value={o.separator}
              options={[
                ['', trial?.separator ? `${trial.separator} (detected)` : 'detect separator'],
                ['comma', 'comma'],
                ['semicolon', 'semicolon'],
                ['tab', 'tab'],
                ['pipe', 'pipe'],
              ]}
              onPick={(separator) => set({ separator })}
            />
            <Choose
              label="Decimal separator"
              value={o.decimal}
              options={[
                [
                  '',
                  trial?.decimal
                    ? `decimal ${trial.decimal} (detected)`
                    : 'detect decimal separator',
                ],
                ['point', '21.5'],
                ['comma', '21,5'],
              ]}
              onPick={(decimal) => set({ decimal })}
            />
            <Choose
              label="Date order"
              value={o.dates}
              options={[
                ['', 'detect date order'],
                ['day_first', 'day/month/year'],
                ['month_first', 'month/day/year'],
              ]}
              onPick={(dates) => set({ dates })}
            />
            <Choose
              label="Default time zone"
              value={o.zone}
              options={[
                ['', 'UTC'],
                [ownZone(trial?.first_ms ?? file.lastModified), 'browser time zone'],
                ['local', 'server time zone'],
              ]}
              onPick={(zone) => set({ zone })}
            />
          </div>
        )}
        {error && (
          <div class="light bad" role="alert">
            <Glyph s="undet" />
            <span class="break">{error}</span>
          </div>
        )}
        {trial && (
          <>
            <div class={'light' + (trial.samples ? ' on' : '')} role="status">
              <Glyph s={trial.samples ? 'ok' : 'undet'} />
              <span>
                <b>
                  {plural(trial.samples, 'sample')} in {plural(trial.series, 'series', 'series')}{' '}
                  will be imported
                </b>
                {trial.first_ms != null && trial.last_ms != null && (
                  <span class="dim">
                    , from {fullTime(trial.first_ms)} to {fullTime(trial.last_ms)}
                  </span>
                )}
                .
                {refused > 0 && (
                  <span class="blk break">
                    {plural(refused, 'row')} will be rejected. First error: {trial.first_refusal}
                  </span>
                )}
                {!!trial.titles?.length && (
                  <span class="blk dim">Header row: {trial.titles.join(' / ')}</span>
                )}
              </span>
            </div>
            {trial.shown.length > 0 && (
              <div class="scroll">
                <table class="tbl">
                  <thead>
                    <tr>
                      <th scope="col">Time</th>
                      <th scope="col" class="num">
                        Value
                      </th>
                      <th scope="col">Series</th>
                    </tr>
                  </thead>
                  <tbody>
                    {trial.shown.map((s, i) => (
                      <tr key={i}>
                        <td>{fullTime(s.time_ms)}</td>
                        <td class="num">{s.value}</td>
                        <td class="mono break">{s.series}</td>
                      </tr>
                    ))}
                  </tbody>
                </table>
              </div>
            )}
            <div class="prow">
              <button
                type="button"
                class="ctl primary"
                disabled={busy || !trial.samples}
                onClick={store}
              >
                Import {plural(trial.samples, 'sample')}
              </button>
              <a class="link" href={href('/metrics')}>
                Open Metrics
              </a>
            </div>
          </>
        )}
        <div class="step">
          <span class="small dim">From the command line, for files of any size:</span>
          <Copyable text="belfry import --dry-run room.csv" what="Import command" />
        </div>
      </div>
    </>
  );
}
