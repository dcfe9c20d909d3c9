// The layout of a stat or gauge panel with several values. Pure.

// These match `.values` in dashboards.css.
const PADDING = { x: 24, y: 8 },
  GAP = { x: 12, y: 4 };
/** The smallest readable cells, in pixels. */
const CELL_MIN = {
  gauge: { width: 80, height: 76 },
  captioned: { width: 96, height: 40 },
  plain: { width: 56, height: 18 },
  listed: { width: 200, height: 18 },
};

export interface StatGrid {
  columnCount: number;
  cellWidth: number;
  cellHeight: number;
  /** Each name is beside its value, not above it. */
  isList: boolean;
}

/** Cells never shrink below a readable size. If the values do not fit, the panel scrolls. */
export function statGrid(panel: {
  count: number;
  width: number;
  height: number;
  isGauge: boolean;
  hasCaptions: boolean;
}): StatGrid {
  const { count, isGauge, hasCaptions } = panel,
    width = panel.width - PADDING.x + GAP.x,
    height = Math.max(1, panel.height - PADDING.y + GAP.y),
    fit = (cell: { width: number; height: number }) => ({
      columns: Math.max(1, Math.floor(width / (cell.width + GAP.x))),
      rows: Math.floor(height / (cell.height + GAP.y)),
    }),
    stacked = fit(CELL_MIN.captioned),
    isList = !isGauge && hasCaptions && count > stacked.columns * stacked.rows,
    statCell = hasCaptions ? CELL_MIN.captioned : CELL_MIN.plain,
    cell = isGauge ? CELL_MIN.gauge : isList ? CELL_MIN.listed : statCell,
    room = fit(cell),
    balanced = isList
      ? 1
      : Math.round(Math.sqrt((count * Math.max(0, width)) / height / (isGauge ? 1.15 : 2))),
    needed = Math.ceil(count / Math.max(1, room.rows)),
    columnCount = Math.max(1, Math.min(count, room.columns, Math.max(balanced, needed))),
    rowCount = Math.ceil(count / columnCount),
    share = Math.floor(height / rowCount) - GAP.y;
  return {
    columnCount,
    cellWidth: width / columnCount - GAP.x,
    cellHeight: rowCount === 1 ? share : Math.max(cell.height, share),
    isList,
  };
}
