import { CSSProperties, useContext, useState } from "react";
import { Card, Empty, ErrorNote, Note, Select } from "../../components/basics";
import { Grid } from "../../components/Grid";
import { Icon } from "../../components/Icon";
import { Column, Result } from "../../lib/api";
import { kindOf } from "../../lib/columns";
import { cellText, count, decimalSeparator, plural } from "../../lib/format";
import { useAction } from "../../lib/hooks";
import { exportRows } from "./exports";
import { Field, labelOf } from "./fields";
import { DimensionTable, Leaderboard } from "./Leaderboard";
import { bindMeasure } from "./measures";
import { MeasureTile } from "./MeasureTile";
import { Scope } from "./pageTypes";
import { DimensionPicker, FieldSelect, MeasurePicker, RankSelect } from "./pickers";
import { SPLIT_VALUES, topValues } from "./ranking";
import { ExploreState, ROWS } from "./state";
import { rowsSQL, totalSQL } from "./statements";
import { EmbeddedContext, Statements, ValueLabel } from "./tileParts";
import { customRange, localTime, periodLabel } from "./time";
import { useTile } from "./useTile";

const ROWS_MAX = 1_000;

interface Props {
  scope: Scope;
  update: (change: Partial<ExploreState>) => void;
}

function SplitLegend({ scope, split }: { scope: Scope; split: Field }) {
  const keys = [totalSQL({ scope }, [scope.rank]), split.name];
  const { data } = useTile(scope, keys, (run) => topValues(run, scope, split, SPLIT_VALUES));
  return (
    <div className="row wrap split-key" role="list" aria-label={`First values of ${split.label}`}>
      {data?.value.map((value, index) => (
        <small key={index} className={`row part-${index}`} role="listitem">
          <i />
          <ValueLabel value={value} />
        </small>
      ))}
    </div>
  );
}

function Measures({ scope, update }: Props) {
  const [hovered, setHovered] = useState<number>();
  const { time, measures, split, dimensions } = scope;
  return (
    <div className="card measures">
      <header className="row filters">
        <MeasurePicker scope={scope} update={update} />
        {time && <Select label="by" options={time.grains} value={time.grain} onChange={(grain) => update({ grain })} />}
        {time && dimensions.length > 0 && (
          <FieldSelect
            label="split by"
            none="nothing"
            fields={dimensions}
            value={split}
            onChange={(name) => update({ split: name })}
          />
        )}
        <span className="grow" />
        {time?.previous && !split && (
          <small className="key muted" title={periodLabel(time.previous)}>
            <i />
            This period
            <i className="earlier" />
            Previous
          </small>
        )}
      </header>
      {split && <SplitLegend scope={scope} split={split} />}
      <div className="measure-list" style={{ "--measures": measures.length } as CSSProperties}>
        {measures.map((measure) => (
          <MeasureTile
            key={measure.key}
            scope={scope}
            measure={measure}
            hovered={hovered}
            onHover={setHovered}
            onSelect={(period) => update({ range: customRange(period), grain: undefined })}
          />
        ))}
      </div>
    </div>
  );
}

function Dimensions({ scope, update }: Props) {
  const { dimensions } = scope;
  return (
    <div className="card">
      <header className="row filters">
        <DimensionPicker scope={scope} update={update} />
        <RankSelect label="ranked by" scope={scope} update={update} />
      </header>
      <div className="boards">
        {dimensions.map((field) => (
          <Leaderboard key={field.name} scope={scope} dimension={field} update={update} />
        ))}
      </div>
      {scope.isPublished && <p className="note muted no-boards">Nothing matches this period and these filters.</p>}
      {!dimensions.length && (
        <Empty icon="explore" title={scope.isPublished ? "No breakdowns" : "No dimensions"}>
          Choose columns to rank their values.
        </Empty>
      )}
    </div>
  );
}

export function Overview({ expanded, ...props }: Props & { expanded?: string }) {
  const dimension = props.scope.dimensions.find(({ name }) => name === expanded);
  return (
    <div className={props.scope.time ? "overview" : "overview timeless"}>
      <Measures {...props} />
      {dimension ? <DimensionTable key={expanded} dimension={dimension} {...props} /> : <Dimensions {...props} />}
    </div>
  );
}

/** Visitors get their own formats. Numbers keep all their digits and are not grouped, since many are identifiers. */
function RowGrid({ scope, result: { columns, rows } }: { scope: Scope; result: Result }) {
  if (!scope.isPublished) return <Grid columns={columns} rows={rows} />;
  function plainText(value: unknown, column: Column): string {
    if (value == null) return "–";
    if (kindOf(column) === "time") return localTime(String(value), scope.zone);
    return kindOf(column) === "number" ? String(value).replace(".", decimalSeparator()) : cellText(value);
  }
  const labelled = columns.map((column) => ({ ...column, name: labelOf(column.name) }));
  return <Grid columns={labelled} rows={rows} plainText={plainText} />;
}

export function Rows({ scope }: { scope: Scope }) {
  const exporting = useAction();
  const exports = useContext(EmbeddedContext)?.exports ?? true;
  const rowCount = bindMeasure(ROWS, () => undefined, scope.model.file)!;
  const statements = [rowsSQL(scope, ROWS_MAX), totalSQL({ scope }, [rowCount])];
  const { data, error, isLoading } = useTile(scope, statements, (run) => Promise.all(statements.map(run)));
  const result = error ? undefined : data?.executed[0].result;
  const total = Number(data?.value[1][0][0]);
  const actions = result && (
    <>
      <span className="muted" role="status">
        {total > ROWS_MAX && `The ${scope.time ? "newest" : "first"} ${count(ROWS_MAX)} of `}
        {plural(total, "row")}
      </span>
      <Statements title="the rows" executed={data!.executed} />
      {exports && (
        <button disabled={exporting.isBusy} onClick={() => exporting.run(() => exportRows(scope))}>
          <Icon name="download" />
          Export all
        </button>
      )}
    </>
  );
  return (
    <div className="rows" aria-busy={isLoading}>
      <Card title="Matching rows" actions={actions}>
        <ErrorNote error={error ?? exporting.error} />
        {!data && !error && <Note>Loading…</Note>}
        {result && (result.rows.length ? <RowGrid scope={scope} result={result} /> : <Note>No rows match.</Note>)}
      </Card>
    </div>
  );
}
