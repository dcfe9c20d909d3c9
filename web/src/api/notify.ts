// Who is told: methods, silences, routing, and what was sent.
import { defaultReceivers, defaultRouteYaml } from '../lib/default_route.ts';
import { ask, get, qs } from './http.ts';
import type {
  Responses,
  ReceiverHealth as Health,
  NotificationMethod as Method,
  MethodDraft,
  MethodType,
  ReceiverTest as Tested,
  Matcher,
  Silence,
  SilenceDraft,
  Delivery,
  Routing,
  SilenceMatch,
} from './types.ts';

export type {
  Health,
  Method,
  MethodDraft,
  MethodType,
  Tested,
  Matcher,
  Silence,
  SilenceDraft,
  Delivery,
  Routing,
  SilenceMatch,
};

const B = '/api/v1/belfry',
  M = B + '/notification-methods',
  MASKED = '?mask_secrets=true',
  S = B + '/silences',
  id = (x: string): string => '/' + encodeURIComponent(x);
export const listMethods = async (s?: AbortSignal): Promise<Method[]> =>
  (await get<Responses['GET notification-methods']>(M + MASKED, s)).methods;
export const methodTypes = async (s?: AbortSignal): Promise<MethodType[]> =>
  (await get<Responses['GET notification-methods/types']>(M + '/types', s)).types;
export const saveMethod = async (m: MethodDraft, of?: string): Promise<void> => {
  await ask((of ? M + id(of) : M) + MASKED, { method: of ? 'PUT' : 'POST', body: m });
};
export const deleteMethod = async (of: string): Promise<void> => {
  await ask(M + id(of), { method: 'DELETE' });
};
export const testMethod = async (of: string): Promise<Tested> =>
  (await ask<Tested>(M + id(of) + '/test', { method: 'POST' })).body;
export const listSilences = async (s?: AbortSignal): Promise<Silence[]> =>
  (await get<Responses['GET silences']>(S, s)).silences;
export const saveSilence = async (d: SilenceDraft, of?: string): Promise<void> => {
  await ask(of ? S + id(of) : S, { method: of ? 'PUT' : 'POST', body: d });
};
export const matchSilence = async (
  matchers: readonly Matcher[],
  s?: AbortSignal,
): Promise<SilenceMatch> =>
  (await ask<SilenceMatch>(S + '/match', { method: 'POST', body: { matchers }, signal: s })).body;
export const expireSilence = async (of: string): Promise<void> => {
  await ask(S + id(of), { method: 'DELETE' });
};
export const getRouting = (s?: AbortSignal): Promise<Routing> => get(B + '/routing', s);
export const saveRouting = async (yaml: string): Promise<Routing | undefined> =>
  (
    await ask<Routing | undefined>(B + '/routing', {
      method: 'PUT',
      body: { yaml, keep_templates: !!yaml.trim() },
    })
  ).body;
/** Changes who receives all alarms. Does nothing to a routing configuration that was written by hand. */
export async function changeDefaultReceivers(change: (names: string[]) => string[]): Promise<void> {
  const now = await getRouting(),
    names = now.from_file ? null : defaultReceivers(now.yaml),
    yaml = names && defaultRouteYaml([...new Set(change(names))]);
  if (yaml !== null && yaml !== now.yaml) await saveRouting(yaml);
}
export const listDeliveries = async (
  p: { alarm_id?: string; method_id?: string; status?: string; limit: number; before?: string },
  s?: AbortSignal,
): Promise<Delivery[]> =>
  (await get<Responses['GET deliveries']>(B + '/deliveries' + qs(p), s)).deliveries;
