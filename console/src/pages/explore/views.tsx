import { CSSProperties, useState } from "react";
import { Card, Empty, ErrorNote, Note, Select } from "../../components/basics";
import { Grid } from "../../components/Grid";
import { Icon } from "../../components/Icon";
import { downloadCSV } from "../../lib/csv";
import { count, plural } from "../../lib/format";
import { DimensionTable, Leaderboard } from "./Leaderboard";
import { measureTitle } from "./measures";
import { MeasureTile } from "./MeasureTile";
import { DimensionPicker, MeasurePicker } from "./pickers";
import { Scope } from "./scope";
import { ExploreState, measureKey } from "./state";
import { rowsSQL, totalSQL } from "./statements";
import { Statements } from "./tileParts";
import { customRange } from "./time";
import { useTile } from "./useTile";

const ROWS_MAX = 1_000;

interface Props {
  scope: Scope;
  update: (change: Partial<ExploreState>) => void;
}

function Measures({ scope, update }: Props) {
  const [hovered, setHovered] = useState<number>();
  const { time, measures } = scope;
  return (
    <div className="card measures">
      <header className="row filters">
        <MeasurePicker scope={scope} update={update} />
        {time && <Select label="by" options={time.grains} value={time.grain} onChange={(grain) => update({ grain })} />}
        <span className="grow" />
        {time?.previous && (
          <small className="key muted">
            <i />
            This period
            <i className="earlier" />
            Previous
          </small>
        )}
      </header>
      <div className="measure-list" style={{ "--measures": measures.length } as CSSProperties}>
        {measures.map((measure) => (
          <MeasureTile
            key={measureKey(measure)}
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
  const { measures, rank, dimensions } = scope;
  const titles = measures.map(measureTitle);
  return (
    <div className="card">
      <header className="row filters">
        <DimensionPicker scope={scope} update={update} />
        <Select
          label="ranked by"
          options={titles}
          value={measureTitle(rank)}
          onChange={(title) => update({ rank: measureKey(measures[titles.indexOf(title)]) })}
        />
      </header>
      <div className="boards">
        {dimensions.map((name) => (
          <Leaderboard key={name} scope={scope} dimension={name} update={update} />
        ))}
      </div>
      {!dimensions.length && (
        <Empty icon="explore" title="No dimensions">
          Choose columns to rank their values.
        </Empty>
      )}
    </div>
  );
}

export function Overview({ expanded, ...props }: Props & { expanded?: string }) {
  const dimension = props.scope.dimensions.find((name) => name === expanded);
  return (
    <div className={props.scope.time ? "overview" : "overview timeless"}>
      <Measures {...props} />
      {dimension ? <DimensionTable key={dimension} dimension={dimension} {...props} /> : <Dimensions {...props} />}
    </div>
  );
}

export function Rows({ scope }: { scope: Scope }) {
  const statements = [rowsSQL(scope, ROWS_MAX), totalSQL({ scope }, [{ aggregate: "count", column: "" }])];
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
      <button onClick={() => downloadCSV(result)}>
        <Icon name="download" />
        CSV
      </button>
    </>
  );
  return (
    <div className="rows" aria-busy={isLoading}>
      <Card title="Matching rows" actions={actions}>
        <ErrorNote error={error} />
        {!data && !error && <Note>Loading…</Note>}
        {result &&
          (result.rows.length ? <Grid columns={result.columns} rows={result.rows} /> : <Note>No rows match.</Note>)}
      </Card>
    </div>
  );
}
