// What the server scrapes: Prometheus' own answers, and what Belfry adds to them.
import { ask, get } from './http.ts';
import type {
  Responses,
  ScrapePool as Pool,
  ScrapeJob as Job,
  ScrapeJobDraft as JobDraft,
  FoundExporter as Found,
} from './types.ts';

export type { Pool, Job, JobDraft, Found };

export type Labels = Record<string, string>;
export interface Target {
  discoveredLabels: Labels;
  labels: Labels;
  scrapePool: string;
  scrapeUrl: string;
  lastError: string;
  lastScrape: string;
  lastScrapeDuration: number;
  health: 'up' | 'down' | 'unknown';
  scrapeInterval: string;
  scrapeTimeout: string;
  samples: number;
  series: number;
  bodyBytes: number;
  contentType: string;
}
export interface Dropped {
  discoveredLabels: Labels;
  scrapePool: string;
}
export type Scraping = Responses['GET scrape'] & {
  targets: Target[];
  dropped: Dropped[];
};

/** Both questions at once, so that counts and rows are of the same moment. */
export async function getScraping(signal?: AbortSignal): Promise<Scraping> {
  const [overview, list] = await Promise.all([
    get<Responses['GET scrape']>('/api/v1/belfry/scrape', signal),
    get<{ data: { activeTargets: Target[]; droppedTargets: Dropped[] } }>(
      '/api/v1/targets',
      signal,
    ),
  ]);
  return { ...overview, targets: list.data.activeTargets, dropped: list.data.droppedTargets };
}

const J = '/api/v1/belfry/scrape-jobs';
export const listJobs = async (s?: AbortSignal): Promise<Job[]> =>
  (await get<Responses['GET scrape-jobs']>(J, s)).jobs;
export const foundExporters = async (s?: AbortSignal): Promise<Found[]> =>
  (await get<Responses['GET scrape-jobs/found']>(J + '/found', s)).found;
export const saveJob = async (d: JobDraft, id?: string): Promise<void> => {
  await ask(id ? `${J}/${encodeURIComponent(id)}` : J, { method: id ? 'PUT' : 'POST', body: d });
};
export const removeJob = async (id: string): Promise<void> => {
  await ask(`${J}/${encodeURIComponent(id)}`, { method: 'DELETE' });
};
