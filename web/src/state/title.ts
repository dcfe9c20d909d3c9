// The tab's title: the page, and before it how many alarms are in ALARM, for a tab in the background is watched by it.
import { computed, effect, signal } from '@preact/signals';
import { frame } from './live.ts';

export const pageTitle = signal('');
const firing = computed(() => frame.value.data?.alarms_ringing ?? 0);
effect(() => {
  const page = pageTitle.value;
  document.title = `${firing.value ? `(${firing.value}) FIRING · ` : ''}${page ? page + ' · ' : ''}Belfry`;
});
