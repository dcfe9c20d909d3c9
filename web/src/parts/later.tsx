// A part of a page whose code comes when it is first shown.
import { signal } from '@preact/signals';
import type { ComponentChildren, ComponentType } from 'preact';
import { useEffect } from 'preact/hooks';

const NotLoaded = () => (
  <p class="small c-warn" role="status">
    This part could not be loaded. Reload the page.
  </p>
);

export function later<P extends object>(
  load: () => Promise<{ default: ComponentType<P> }>,
  placeholder: ComponentChildren = null,
): ComponentType<P> {
  const late = signal<ComponentType<P> | null>(null);
  return (p: P) => {
    useEffect(() => {
      void load().then(
        (m) => {
          late.value = m.default;
        },
        () => {
          late.value = NotLoaded;
        },
      );
    }, []);
    const Part = late.value;
    return Part ? <Part {...p} /> : placeholder;
  };
}
