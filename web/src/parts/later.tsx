// A part of a page whose code comes when it is first shown.
import { signal } from '@preact/signals';
import type { ComponentChildren, ComponentType } from 'preact';
import { useEffect } from 'preact/hooks';

export function later<P extends object>(
  load: () => Promise<{ default: ComponentType<P> }>,
  placeholder: ComponentChildren = null,
): ComponentType<P> {
  const late = signal<ComponentType<P> | null>(null);
  return (p: P) => {
    useEffect(() => {
      void load().then((m) => {
        late.value = m.default;
      });
    }, []);
    const Part = late.value;
    return Part ? <Part {...p} /> : placeholder;
  };
}
