import { get } from './http.ts';
import type { RuleState, RuleAlert, Rule, RuleGroup, Rules } from './types.ts';

export type { RuleState, RuleAlert, Rule, RuleGroup, Rules };

export const getRules = (signal?: AbortSignal): Promise<Rules> =>
  get<Rules>('/api/v1/belfry/rules', signal);
