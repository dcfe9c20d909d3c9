// The search field of a list. Its text is the URL parameter `q`.
import { param, setParams } from '../state/url.ts';
import { Ico } from './icon.tsx';

export const ListSearch = ({ label }: { label: string }) => (
  <label class="field dash-q">
    <Ico n="search" s />
    <input
      value={param('q')}
      placeholder={label}
      aria-label={label}
      autocomplete="off"
      spellcheck={false}
      onInput={(e) => setParams({ q: e.currentTarget.value }, true)}
    />
  </label>
);
