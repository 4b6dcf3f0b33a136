// A result grid that renders only the rows in view, so its cost does not grow with the result.
import { KeyboardEvent, useLayoutEffect, useMemo, useRef, useState } from "react";
import { Column } from "../lib/api";
import { cellText, isNumeric } from "../lib/format";
import { Dialog } from "./basics";

const ROW_HEIGHT = 28;
const GUTTER_WIDTH = 64;
const OVERSCAN_ROWS = 10;
const CELL_CHARACTERS = 200;

interface Sort { column: number; sign: number }

function sorted(rows: unknown[][], { column, sign }: Sort, type: string): unknown[][] {
  // Whole numbers come as text, and may have more digits than a double.
  const numericKey = (text: string) => /^-?\d{16,}$/.test(text) ? BigInt(text) : Number(text);
  const keyOf = isNumeric(type) ? numericKey : String;
  const keyed = rows.filter((row) => row[column] != null).map((row) => ({ row, key: keyOf(cellText(row[column])) }));
  keyed.sort((a, b) => a.key < b.key ? -sign : a.key > b.key ? sign : 0);
  return keyed.map(({ row }) => row).concat(rows.filter((row) => row[column] == null));
}

function columnWidth({ name, type }: Column, values: unknown[]): number {
  const characters = Math.max(name.length + type.length * 0.8 + 3, ...values.map((value) => cellText(value).length));
  return Math.min(440, Math.ceil(characters * 7.6) + 26);
}

interface Props {
  columns: Column[];
  rows: unknown[][];
  /** Writes the cells for readers who do not know SQL. The columns' types are then left out. */
  plainText?: (value: unknown, column: Column) => string;
}

export function Grid({ columns, rows: unsorted, plainText }: Props) {
  const textOf = (value: unknown, column: number) => (plainText ?? cellText)(value, columns[column]);
  const scroller = useRef<HTMLDivElement>(null);
  const [view, setView] = useState({ first: 0, rows: 0 });
  const [sort, setSort] = useState<Sort>();
  const [active, setActive] = useState({ row: 0, column: 0 });
  const [opened, setOpened] = useState<string>();
  const rows = useMemo(() => sort ? sorted(unsorted, sort, columns[sort.column].type) : unsorted, [unsorted, sort]);
  const widths = useMemo(() => {
    const sample = [...unsorted.slice(0, 100), ...unsorted.slice(-100)];
    const heads = plainText ? columns.map(({ name }) => ({ name, type: "" })) : columns;
    return heads.map((column, index) => columnWidth(column, sample.map((row) => textOf(row[index], index))));
  }, [unsorted]);

  function measure() {
    if (!scroller.current) return;
    const { scrollTop, clientHeight } = scroller.current;
    setView({ first: Math.floor(scrollTop / ROW_HEIGHT), rows: Math.floor(clientHeight / ROW_HEIGHT) });
  }

  useLayoutEffect(() => {
    const observer = new ResizeObserver(measure);
    observer.observe(scroller.current!);
    return () => observer.disconnect();
  }, []);

  function moveBy(down: number, right: number) {
    const clamp = (value: number, least: number, most: number) => Math.min(most, Math.max(least, value));
    const row = clamp(active.row + down, 0, rows.length - 1);
    const column = clamp(active.column + right, 0, columns.length - 1);
    const box = scroller.current!;
    const left = widths.slice(0, column).reduce((total, width) => total + width, 0);
    box.scrollTop = clamp(box.scrollTop, (row + 2) * ROW_HEIGHT - box.clientHeight, row * ROW_HEIGHT);
    box.scrollLeft = clamp(box.scrollLeft, GUTTER_WIDTH + left + widths[column] - box.clientWidth, left);
    setActive({ row, column });
  }

  function onKeyDown(event: KeyboardEvent) {
    if (event.target !== scroller.current || !rows[active.row]) return;
    const moves: Record<string, [number, number]> = {
      ArrowDown: [1, 0], ArrowUp: [-1, 0], ArrowRight: [0, 1], ArrowLeft: [0, -1],
      PageDown: [view.rows - 1, 0], PageUp: [1 - view.rows, 0], End: [Infinity, 0], Home: [-Infinity, 0],
    };
    const text = textOf(rows[active.row][active.column], active.column);
    if (event.key in moves) moveBy(...moves[event.key]);
    else if (event.key === "Enter") setOpened(text);
    else if (event.key === "c" && (event.ctrlKey || event.metaKey)) navigator.clipboard?.writeText(text);
    else return;
    event.preventDefault();
  }

  const signOf = (column: number) => sort?.column === column ? sort.sign : 0;
  const cycleSort = (column: number) =>
    setSort(signOf(column) < 0 ? undefined : { column, sign: signOf(column) ? -1 : 1 });
  const aligns = columns.map(({ type }) => isNumeric(type) ? "number" : "");
  const start = Math.max(0, view.first - OVERSCAN_ROWS);
  const layout = { height: ROW_HEIGHT, gridTemplateColumns: `${[GUTTER_WIDTH, ...widths].join("px ")}px` };

  const renderRow = (values: unknown[], row: number) => (
    <div key={row} role="row" aria-rowindex={row + 2} style={layout}>
      <div role="rowheader">{row + 1}</div>
      {values.map((value, column) => (
        <div
          key={column} role="gridcell" className={`${aligns[column]} ${value == null ? "null" : ""}`}
          aria-selected={row === active.row && column === active.column}
          onClick={() => setActive({ row, column })} onDoubleClick={() => setOpened(textOf(value, column))}
        >
          {textOf(value, column).slice(0, CELL_CHARACTERS)}
        </div>
      ))}
    </div>
  );

  return (
    <>
      <div
        ref={scroller} className="grid" role="grid" aria-label="Rows" aria-rowcount={rows.length + 1} tabIndex={0}
        onScroll={measure} onKeyDown={onKeyDown}
      >
        <div role="row" className="grid-head" style={layout}>
          <div />
          {columns.map(({ name, type }, column) => (
            <button key={column} role="columnheader" className={aligns[column]} onClick={() => cycleSort(column)}>
              {["↓ ", "", "↑ "][signOf(column) + 1]}{name}{" "}
              {!plainText && <small className="muted">{type.toLowerCase()}</small>}
            </button>
          ))}
        </div>
        <div role="rowgroup" style={{ height: rows.length * ROW_HEIGHT, paddingTop: start * ROW_HEIGHT }}>
          {rows.slice(start, view.first + view.rows + OVERSCAN_ROWS).map((row, index) => renderRow(row, start + index))}
        </div>
      </div>
      {opened !== undefined && (
        <Dialog title={columns[active.column].name} onClose={() => setOpened(undefined)}><pre>{opened}</pre></Dialog>
      )}
    </>
  );
}
