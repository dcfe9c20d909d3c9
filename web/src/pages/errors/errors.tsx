// The error groups of all services.
import Errors from '../../parts/errors.tsx';

export default function ErrorsPage() {
  return (
    <div class="page">
      <div class="head">
        <h1>Errors</h1>
      </div>
      <Errors />
    </div>
  );
}
