// What the tabs of Alarms share: their head, and the filters that go along.
import type { ComponentChildren } from 'preact';
import { useRef } from 'preact/hooks';
import { can } from '../api/session.ts';
import { Ico } from './icon.tsx';
import { noticesDenied, noticesMissing, noticesOn, setNotices } from '../state/notices.ts';
import { href, param } from '../state/url.ts';

export type Tab = 'alarms' | 'incidents' | 'definitions' | 'rules' | 'notifications';
const TABS: readonly (readonly [Tab, string, string])[] = [
  ['alarms', 'Alarms', '/alarms'],
  ['incidents', 'Incidents', '/incidents'],
  ['definitions', 'Definitions', '/alarms/definitions'],
  ['rules', 'Rules', '/rules'],
  ['notifications', 'Notifications', '/alarms/notifications'],
];

/** The head that the tabs share. */
export function Head({ tab, children }: { tab: Tab; children?: ComponentChildren }) {
  const box = useRef<HTMLSpanElement>(null);
  const move = (e: KeyboardEvent): void => {
    const d = e.key === 'ArrowRight' ? 1 : e.key === 'ArrowLeft' ? -1 : 0;
    if (!d) return;
    e.preventDefault();
    e.stopPropagation();
    (
      box.current?.children[
        (TABS.findIndex(([t]) => t === tab) + d + TABS.length) % TABS.length
      ] as HTMLElement | undefined
    )?.focus();
  };
  return (
    <div class="head">
      <h1>{tab === 'rules' ? 'Rules' : tab === 'incidents' ? 'Incidents' : 'Alarms'}</h1>
      <span class="seg" role="tablist" aria-label="Alarms" ref={box} onKeyDown={move}>
        {TABS.map(([t, word, path]) => (
          <a
            key={t}
            role="tab"
            aria-selected={t === tab}
            tabIndex={t === tab ? 0 : -1}
            href={href(path)}
          >
            {word}
          </a>
        ))}
      </span>
      <span class="grow" />
      {children}
      {!noticesMissing() && (
        <button
          type="button"
          class={'ctl sm icon hide-s' + (noticesOn() ? ' on' : '')}
          aria-pressed={noticesOn()}
          aria-label="Desktop notifications for firing alarms"
          title={
            noticesDenied()
              ? 'Desktop notifications are blocked for this site in the browser'
              : 'Desktop notifications for firing alarms'
          }
          onClick={() => void setNotices(!noticesOn())}
        >
          <Ico n="alarms" s />
        </button>
      )}
      {can('alarms.write') && (
        <a class="ctl sm primary new-alarm" href={href('/alarms/new')} aria-label="New alarm">
          <Ico n="add" s />
          <span class="word">New alarm</span>
        </a>
      )}
    </div>
  );
}

/** The filters of the list stay while alarms are opened and closed. */
export const keep = (): Record<string, string | undefined> =>
  Object.fromEntries(['q', 'show', 'group', 'sev'].map((k) => [k, param(k) || undefined]));
