// One setting: its name and explanation beside its value or control.
import type { ComponentChildren } from 'preact';

export const Row = ({
  title,
  sub,
  children,
}: {
  title: string;
  sub: string;
  children: ComponentChildren;
}) => (
  <div class="set-row">
    <div class="two">
      <span>{title}</span>
      <span class="faint small">{sub}</span>
    </div>
    {children}
  </div>
);
