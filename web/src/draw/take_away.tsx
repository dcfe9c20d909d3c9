// What can be taken away from a chart, as entries of a menu: its values to the clipboard or as CSV, and a picture of it.
import { fileName, toCsv, toTsv, type Sheet } from '../lib/csv.ts';
import { Ico } from '../parts/icon.tsx';
import { saveFile } from '../state/save_file.ts';
import { copy, toast } from '../state/toast.ts';
import { picture, type PictureText } from './picture.ts';

export function TakeAway({
  title,
  sheet,
  chart,
  text,
  onDone,
}: {
  title: string;
  sheet: () => Sheet;
  /** Where the canvas is; null for what is not drawn on one. */
  chart: () => Element | null | undefined;
  text: () => PictureText;
  onDone: () => void;
}) {
  const paint = async (): Promise<void> => {
    const from = chart(),
      blob = from ? await picture(from, text()) : null;
    if (blob) saveFile(fileName(title, '.png'), blob);
    else toast({ kind: 'info', text: 'There is no chart to export' });
  };
  const act = (run: () => unknown) => (): void => {
    onDone();
    run();
  };
  return (
    <>
      <button type="button" class="pi" onClick={act(() => copy(toTsv(sheet()), 'Values'))}>
        <Ico n="copy" s />
        Copy values
      </button>
      <button
        type="button"
        class="pi"
        onClick={act(() =>
          // The mark lets spreadsheets read the names as UTF-8.
          saveFile(fileName(title, '.csv'), '\ufeff' + toCsv(sheet()), 'text/csv;charset=utf-8'),
        )}
      >
        <Ico n="download" s />
        Save as CSV
      </button>
      {chart() && (
        <button type="button" class="pi" onClick={act(paint)}>
          <Ico n="metrics" s />
          Save as PNG
        </button>
      )}
    </>
  );
}
