// What the server knows about labels and environments.
import { computed, effect, signal, untracked } from '@preact/signals';
import { listEnvironments, loadAliases } from '../api/entities.ts';
import { link, needLogin } from '../api/http.ts';
import { labelNames } from '../api/prom.ts';
import { aliasesOf } from '../lib/entity.ts';
import { environment, page, param } from './url.ts';

/** Pages wait for the alias table, and work without it if the request fails. */
export const aliasState = signal<'loading' | 'loaded' | 'failed'>('loading');
export const environments = signal<readonly string[]>([]);
const metricLabels = signal<readonly string[] | null>(null),
  tenant = computed(() => param('tenant')),
  reachable = computed(() => !needLogin.value && link.value !== 'lost');

/** Leaving out the names that no series has keeps generated queries short. */
export const environmentLabels = (): string[] =>
  aliasesOf('environment').filter((name) => metricLabels.value?.includes(name) ?? true);

/** A failed request keeps the previous value. */
export async function refreshEnvironments(stop?: AbortSignal): Promise<void> {
  await Promise.allSettled([
    aliasState.value !== 'loaded' &&
      loadAliases().then(
        () => {
          aliasState.value = 'loaded';
        },
        () => {
          aliasState.value = 'failed';
        },
      ),
    listEnvironments(stop).then((names) => {
      environments.value = names;
    }),
    environment.value &&
      labelNames(stop).then((names) => {
        metricLabels.value = names;
      }),
  ]);
}

/** Refreshes on navigation, sign-in and reconnection. Returns the function that stops it. */
export const followEnvironments = (): (() => void) =>
  effect(() => {
    const stop = new AbortController();
    void [page.value, tenant.value, environment.value];
    if (reachable.value || aliasState.peek() === 'loading')
      void untracked(() => refreshEnvironments(stop.signal));
    return () => stop.abort();
  });
