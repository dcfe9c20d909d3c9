// The SLOs of all services and uptime monitors.
import Slos from '../../parts/slos.tsx';

export default function SlosPage() {
  return (
    <div class="page">
      <div class="head">
        <h1>SLOs</h1>
      </div>
      <Slos />
    </div>
  );
}
