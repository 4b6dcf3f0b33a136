// A patch runs the subquery's own plan over few rows. The plan has no keys in it: each scan reads a live relation of
// the patcher's, of whose values nothing is known, so one plan serves all patches.
#include "../normal_form/rules.hpp"
#include "patch.hpp"

#include "duckdb/parser/parsed_data/create_table_info.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// A key that needs more of the inputs' rows leaves patches too little to save.
constexpr double KEY_SHARE_MAX = 0.25;

shared_ptr<LiveRows> MakeLiveRows(const Snapshot &known) {
	vector<idx_t> distinct;
	for (idx_t column = 0; column < known.OwnCount(); column++) {
		auto statistics = known.ColumnStatistics(column);
		distinct.push_back(statistics ? statistics->GetDistinctCount() : 0);
	}
	auto facts = Snapshot::Estimated({known.types.begin(), known.types.begin() + known.OwnCount()}, distinct,
	                                 MaxValue<idx_t>(known.RowCount(), 2));
	facts->names.assign(known.names.begin(), known.names.begin() + known.OwnCount());
	facts->not_null.assign(known.OwnCount(), false);
	facts->statistics_version = 1;
	// Its rows are always pinned.
	return make_shared_ptr<LiveRows>(
		[](void *own, char **) { return new lbx_snapshot(*static_cast<lbx_snapshot *>(own)); },
		[](void *, uint64_t, char **) -> lbx_snapshot * { return nullptr; }, new lbx_snapshot{facts},
		[](void *own) { delete static_cast<lbx_snapshot *>(own); });
}

shared_ptr<RelationEntry> ReplaceScan(ClientContext &context, LogicalGet &scan, idx_t input) {
	auto &original = *ScanOf(scan)->entry;
	auto &catalog = original.catalog.Cast<RelationCatalog>();
	auto live = MakeLiveRows(*ScanOf(scan)->Known());
	CreateTableInfo info;
	std::tie(info.schema, info.table) = std::tuple(original.schema.name, "patched rows " + std::to_string(input));
	info.columns = original.GetColumns().Copy();
	auto entry = make_shared_ptr<RelationEntry>(catalog, original.schema.Cast<RelationSchema>(), info,
	                                            Relation{nullptr, nullptr, live, live->Facts()});
	RelationTransaction::Get(context, catalog).unlisted[entry->name] = entry;
	scan.bind_data = make_uniq<ScanBindData>(*entry);
	return entry;
}

void AddReadColumns(const Liveness &liveness, LogicalGet &scan, std::set<column_t> &columns) {
	auto &ids = scan.GetColumnIds();
	for (idx_t i = 0; i < ids.size(); i++) {
		bool is_read = !ids[i].IsEmptyColumn() && liveness.IsRead(scan, {scan.table_index, i});
		if (ids[i].IsVirtualColumn() ? is_read : ids[i].GetPrimaryIndex() >= ScanOf(scan)->Known()->ColumnCount()) {
			throw NotImplementedException("a patch reads only the columns of rows");
		} else if (is_read) {
			columns.insert(ids[i].GetPrimaryIndex());
		}
	}
}

} // namespace

std::set<Digest> KeyCandidates(Description &description, LogicalOperator &op) {
	using Op = LogicalOperatorType;
	auto suits = [](const LogicalType &type) { return IsKeyType(type) && type.id() != LogicalTypeId::DECIMAL; };
	std::set<Digest> candidates;
	if (op.type == Op::LOGICAL_MATERIALIZED_CTE) {
		return KeyCandidates(description, *op.children[1]);
	}
	if (op.type == Op::LOGICAL_PROJECTION || op.type == Op::LOGICAL_FILTER || op.type == Op::LOGICAL_UNNEST ||
	    op.type == Op::LOGICAL_WINDOW || JoinTypeOf(op) != JoinType::INVALID) {
		for (auto &child : op.children) {
			candidates.merge(KeyCandidates(description, *child));
		}
		return candidates;
	}
	for (auto &column : ColumnsOfPlan(op)) {
		if (auto digest = description.OfColumn(ColumnOf(*column)->binding); digest && suits(column->return_type)) {
			candidates.insert(*digest);
		}
	}
	for (column_t column = 0; ScanOf(op) && column < op.Cast<LogicalGet>().names.size(); column++) {
		auto &scan = op.Cast<LogicalGet>();
		if (suits(scan.returned_types[column]) && ColumnOrigin{&scan, column}.LooksUnique()) {
			candidates.insert(description.OfScanColumn(scan, column));
		}
	}
	return candidates;
}

std::optional<Digest> ChoosePatchKey(LogicalOperator &plan, const std::map<Digest, Bound> &columns,
                                     const vector<Digest> &stored, const vector<ScanBindData *> &inputs) {
	// One more column takes memory, and no bounds of a row group help to find a text.
	constexpr double ADDED_COST = 1.5, HASHED_COST = 16;
	double all = 0, least = INFINITY;
	for (auto scan : inputs) {
		all += scan->Known()->RowCount();
	}
	std::optional<Digest> best;
	for (auto &[digest, column] : columns) {
		auto &type = column->return_type;
		auto found = IsKeyType(type) ? FindKeyPaths(plan, ColumnOf(*column)->binding, inputs, nullptr) : KeyPaths();
		double whole = 0, selected = 0;
		for (auto &path : found.paths) {
			(path.own ? selected : whole) += path.rows;
		}
		bool is_ordered = KindOf(type) == LBX_VALUE_INTEGER && type.id() != LogicalTypeId::DECIMAL;
		auto cost = whole + selected * (is_ordered ? 1 : HASHED_COST) *
		                        (std::count(stored.begin(), stored.end(), digest) ? 1 : ADDED_COST);
		if (found.has_key && whole + selected <= KEY_SHARE_MAX * all && cost < least) {
			std::tie(best, least) = std::tuple(digest, cost);
		}
	}
	return best;
}

void PlanPatches(RuleContext &context, const ExtractedRows &rows, vector<ScanBindData *> inputs, PatchPlan &patch) {
	auto &built = patch.built;
	auto is_same = [](const StoredInput &input, ScanBindData *scan) { return input.IsDefinedAs(scan->entry); };
	if (patch.is_kept || !(rows.columns == built.columns) || rows.types != built.types ||
	    !(rows.conditions == built.conditions) ||
	    !std::equal(built.inputs.begin(), built.inputs.end(), inputs.begin(), inputs.end(), is_same)) {
		throw InvalidInputException("the statement no longer has the subquery that was built");
	}
	// Before anything is concluded from today's rows, such as that a join by a proven key need not be read.
	std::map<idx_t, LogicalGet *> scans;
	EachOperator(*context.root, [&](LogicalOperator &op) {
		if (idx_t input = std::find(inputs.begin(), inputs.end(), ScanOf(op)) - inputs.begin(); input < inputs.size()) {
			scans[input] = &op.Cast<LogicalGet>();
		}
	});
	patch.inputs.assign(inputs.size(), {});
	for (idx_t i = 0; i < inputs.size(); i++) {
		patch.inputs[i].entry = ReplaceScan(context.context, *scans.at(i), i);
		inputs[i] = ScanOf(*scans.at(i));
	}
	context.FindLiveness();
	auto key = built.key_column ? std::optional(context.root->GetColumnBindings()[*built.key_column]) : std::nullopt;
	patch.keys = FindKeyPaths(*context.root, key, inputs, &*context.liveness);
	if (!patch.keys.has_key) {
		patch.keys = FindKeyPaths(*context.root, {}, inputs, &*context.liveness);
	}
	for (auto &path : patch.keys.paths) {
		auto &scan = *scans.at(path.input);
		auto &columns = patch.inputs[path.input].columns;
		AddReadColumns(*context.liveness, scan, columns);
		if (path.own) {
			columns.insert(path.own->column);
		}
		if (path.parent) {
			patch.inputs[patch.keys.paths[*path.parent].input].columns.insert(path.parent_column);
		}
		if (path.own && path.own->takes_null) {
			patch.key_name = built.inputs[path.input].name + "." + scan.names[path.own->column];
		}
	}
}

} // namespace lbx
