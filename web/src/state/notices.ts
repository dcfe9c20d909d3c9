// Desktop notices of new alarms: off until a person switches them on and the browser agrees.
import { signal } from '@preact/signals';
import type { Alarm } from '../api/alarms.ts';
import { forText } from '../lib/alarm_words.ts';
import { alarmValue } from './alarm_units.ts';
import { stored } from './theme.ts';
import { go } from './url.ts';

const AT_ONCE = 3;
export const wanted = stored('desktop_notices', false);
/** Why they cannot be had here; '' when they can. */
export const noticesMissing = (): string =>
  !('Notification' in globalThis)
    ? 'This browser does not support desktop notifications.'
    : !isSecureContext
      ? 'Browsers allow notifications only over HTTPS or on localhost.'
      : '';
const permission = signal(noticesMissing() ? 'denied' : Notification.permission);
export const noticesOn = (): boolean => wanted.value && permission.value === 'granted';
export const noticesDenied = (): boolean => !noticesMissing() && permission.value === 'denied';

/** The browser asks the person the first time. */
export async function setNotices(on: boolean): Promise<void> {
  if (on && permission.value !== 'granted')
    permission.value = await Notification.requestPermission();
  wanted.value = on && permission.value === 'granted';
}

/** One notice for each of the first few, and one for the rest. Not while the page is looked at. */
export function notice(fresh: readonly Alarm[]): void {
  if (!noticesOn() || document.hasFocus() || !fresh.length) return;
  const show = (title: string, body: string, tag: string, path: string): void => {
    const n = new Notification(title, { body, tag });
    n.onclick = () => {
      window.focus();
      go(path);
      n.close();
    };
  };
  const most = fresh.length > AT_ONCE ? AT_ONCE - 1 : AT_ONCE;
  for (const a of fresh.slice(0, most))
    show(
      `FIRING: ${a.name}`,
      [forText(a.labels), a.value == null ? a.reason : alarmValue(a)].filter(Boolean).join('\n'),
      a.id,
      `/alarms/${encodeURIComponent(a.id)}`,
    );
  if (fresh.length > most) show(`${fresh.length - most} more firing`, '', 'more', '/alarms');
}
