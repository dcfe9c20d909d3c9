// Alarms: their states, their definitions, and who is notified. The path says which of the three.
import { go, param, place } from '../../state/url.ts';
import { AlarmList } from './list.tsx';
import { Definitions } from './definitions.tsx';
import { later } from '../../parts/later.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { keep } from '../../parts/alarms_head.tsx';
import { Notifications } from './notifications.tsx';

const Editor = later(
  () => import('./editor.tsx'),
  <div class="page">
    <section class="panel">
      <Waiting rows={6} what="the alarm form" sinceMs={0} />
    </section>
  </div>,
);

export default function AlarmsPage() {
  const [, , second = '', third = ''] = place.value.path.split('/').map(decodeURIComponent);
  if (second === 'new') return <Editor key="new" id={null} from={param('from')} />;
  if (second === 'definitions')
    return third ? <Editor key={third} id={third} from="" /> : <Definitions />;
  if (second === 'notifications') return <Notifications />;
  return (
    <AlarmList
      chosen={second}
      onChoose={(id) => go(id ? `/alarms/${encodeURIComponent(id)}` : '/alarms', keep())}
    />
  );
}
