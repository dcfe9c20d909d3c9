// What rings when: definitions, what one would match now, and when it would have rung.
import type { Range } from '../lib/timespec.ts';
import { ask, get } from './http.ts';
import type {
  Responses,
  AlarmLanguage as Language,
  AlarmIndicator as Indicator,
  NoData,
  AlarmDefinition as Definition,
  AlarmDefinitionDraft as Draft,
  DefinitionCheck as Check,
  BacktestRun as Run,
  Backtest,
  AnomalyStatus as MonitorStatus,
  AnomalyMonitor as Monitor,
  BandSeries,
  BandPreview,
} from './types.ts';

export type {
  Language,
  Indicator,
  NoData,
  Definition,
  Draft,
  Check,
  Run,
  Backtest,
  MonitorStatus,
  Monitor,
  BandSeries,
  BandPreview,
};

export type { Part } from '../lib/alarm_types.ts';

const D = '/api/v1/belfry/alarm-definitions';
export const listDefinitions = async (s?: AbortSignal): Promise<Definition[]> =>
  (await get<Responses['GET alarm-definitions']>(D, s)).definitions;
export const listIndicators = async (s?: AbortSignal): Promise<Indicator[]> =>
  (await get<Responses['GET alarm-indicators']>('/api/v1/belfry/alarm-indicators', s)).indicators;
export const getDefinition = async (id: string, s?: AbortSignal): Promise<Definition> => {
  return await get<Definition>(`${D}/${encodeURIComponent(id)}`, s);
};
export async function saveDefinition(d: Draft, id?: string): Promise<Definition> {
  return (
    await ask<Definition>(id ? `${D}/${encodeURIComponent(id)}` : D, {
      method: id ? 'PUT' : 'POST',
      body: d,
    })
  ).body;
}
export const deleteDefinition = async (id: string): Promise<void> => {
  await ask(`${D}/${encodeURIComponent(id)}`, { method: 'DELETE' });
};
// Asking with a body changes nothing here; both are POST because an expression does not fit every URL.
export const checkDefinition = async (d: Partial<Draft>, s?: AbortSignal): Promise<Check> =>
  (await ask<Check>(`${D}/check`, { method: 'POST', body: d, signal: s })).body;
export const backtest = async (
  d: Draft | Definition,
  fromMs: number,
  toMs: number,
  also: readonly number[],
  s?: AbortSignal,
): Promise<Backtest> => {
  const { language, expression, match_by, for_ms, keep_firing_for_ms, interval_ms, no_data } = d;
  return (
    await ask<Backtest>(`${D}/backtest`, {
      method: 'POST',
      body: {
        language,
        expression,
        match_by,
        for_ms,
        keep_firing_for_ms,
        interval_ms,
        no_data,
        from_ms: Math.round(fromMs),
        to_ms: Math.round(toMs),
        also,
      },
      signal: s,
    })
  ).body;
};

const M = '/api/v1/belfry/anomaly-monitors';
export const listMonitors = async (s?: AbortSignal): Promise<Monitor[]> =>
  (await get<Responses['GET anomaly-monitors']>(M, s)).monitors;
export const getMonitor = (id: string, s?: AbortSignal): Promise<Monitor> =>
  get(`${M}/${encodeURIComponent(id)}`, s);
export async function saveMonitor(m: Monitor): Promise<Monitor> {
  const path = m.id ? `${M}/${encodeURIComponent(m.id)}` : M;
  return (await ask<Monitor>(path, { method: m.id ? 'PUT' : 'POST', body: m })).body;
}
/** A short interval gets only the end of the range. */
export async function previewMonitor(
  monitor: Monitor,
  r: Range,
  signal?: AbortSignal,
): Promise<BandPreview> {
  const body = { monitor, from_ms: Math.round(r.fromMs), to_ms: Math.round(r.toMs), shorten: true };
  return (await ask<BandPreview>(`${M}/preview`, { method: 'POST', body, signal })).body;
}
export const deleteMonitor = async (id: string): Promise<void> => {
  await ask(`${M}/${encodeURIComponent(id)}`, { method: 'DELETE' });
};
