// A row of tabs that are links. It scrolls on a narrow screen, and keeps the current tab in view.
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

export function LinkTabs({
  label,
  tabs,
  current,
  class: className,
}: {
  label: string;
  tabs: readonly { id: string; title: ComponentChildren; href: string }[];
  current: string;
  class: string;
}) {
  const row = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    const nav = row.current!,
      tab = nav.querySelector<HTMLElement>('[aria-current]');
    if (tab) nav.scrollLeft = tab.offsetLeft - (nav.clientWidth - tab.offsetWidth) / 2;
  }, [current]);
  return (
    <nav class={`link-tabs ${className}`} aria-label={label} ref={row}>
      {tabs.map((t) => (
        <a key={t.id} href={t.href} aria-current={t.id === current ? 'page' : undefined}>
          {t.title}
        </a>
      ))}
    </nav>
  );
}
