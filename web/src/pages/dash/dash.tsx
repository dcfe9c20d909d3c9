// Dashboards: /dash is the list, /dash/<id> one of them, /dash/new one that is not saved yet.
import { fromGrafanaAddress } from '../../lib/grafana/address.ts';
import { later } from '../../parts/later.tsx';
import { BASE, param, place } from '../../state/url.ts';
import { List } from './list.tsx';
import { One } from './one.tsx';

const Import = later(() => import('./import.tsx'));

export default function Dashboards() {
  const converted = fromGrafanaAddress(place.value.path, location.search);
  if (converted) {
    location.replace(BASE + converted);
    return null;
  }
  const id = decode(place.value.path.split('/')[2] ?? '');
  if (id) return <One key={id} id={id} />;
  return param('view') === 'import' ? <Import /> : <List />;
}
const decode = (s: string): string => {
  try {
    return decodeURIComponent(s);
  } catch {
    return s;
  }
};
