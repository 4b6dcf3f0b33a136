#include "parts.hpp"
#include "Plugins/AccelerationBasics/plan/digest.hpp"

#include "duckdb/planner/filter/conjunction_filter.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// Those of the statement that is being planned, by the names of their relations.
struct PlannedParts final : ClientContextState {
	static constexpr const char *KEY = "lbx_planned_parts";
	std::map<string, Part> by_name;
};

template <class Header, class Visit>
void EachHeaderField(Header &header, Visit visit) {
	visit(100, "relations", header.relations);
	visit(101, "are_restricted", header.are_restricted);
	visit(102, "is_trusted", header.is_trusted);
	visit(103, "trusted_tables", header.trusted_tables);
	visit(104, "disabled_rewrites", header.disabled_rewrites);
	visit(105, "last_table", header.last_table);
	visit(106, "shape", header.shape);
}

// Without those that only repeat a condition above the scan.
void AddRequiredConditions(const TableFilter &filter, const Expression &column, vector<Bound> &conditions) {
	if (filter.filter_type == TableFilterType::CONJUNCTION_AND) {
		for (auto &child : filter.Cast<ConjunctionAndFilter>().child_filters) {
			AddRequiredConditions(*child, column, conditions);
		}
	} else if (filter.filter_type != TableFilterType::OPTIONAL_FILTER &&
	           filter.filter_type != TableFilterType::DYNAMIC_FILTER) {
		conditions.push_back(filter.ToExpression(column));
	}
}

// A projection above a filter. The index of a column that they read is its place in the part.
Plan OperatorsOfScan(LogicalGet &scan) {
	auto column = [&](idx_t index) {
		return make_uniq<BoundColumnRefExpression>(scan.returned_types[index], ColumnBinding(scan.table_index, index));
	};
	Plan filter = make_uniq<LogicalFilter>();
	for (auto &[index, own] : scan.table_filters.filters) {
		AddRequiredConditions(*own, *column(index), filter->expressions);
	}
	Plan projection = make_uniq<LogicalProjection>(scan.table_index, vector<Bound>());
	for (auto &id : scan.GetColumnIds()) {
		projection->expressions.push_back(id.IsVirtualColumn() ? Bound(make_uniq<BoundConstantExpression>(Value(true)))
		                                                       : column(id.GetPrimaryIndex()));
	}
	projection->AddChild(std::move(filter));
	return projection;
}

} // namespace

void PartHeader::Serialize(Serializer &writer) const {
	EachHeaderField(*this, [&](field_id_t id, auto tag, auto &value) { writer.WriteProperty(id, tag, value); });
}

unique_ptr<PartHeader> PartHeader::Deserialize(Deserializer &reader) {
	auto header = make_uniq<PartHeader>();
	EachHeaderField(*header, [&](field_id_t id, auto tag, auto &value) { reader.ReadProperty(id, tag, value); });
	return header;
}

Plan MakePartScan(Binder &binder, RelationCatalog &catalog, Part part, const shared_ptr<Snapshot> &facts) {
	auto &context = binder.context;
	// The name is all that the plan's key has of the part.
	DigestWriter digest;
	for (auto &relation : part.header.relations) {
		digest.Add(relation);
	}
	auto name = "part " + digest.Add(part.plan).Finish()->Text();
	context.registered_state->GetOrCreate<PlannedParts>(PlannedParts::KEY)->by_name[name] = std::move(part);
	auto &entry = RelationTransaction::Get(context, catalog).unlisted[name];
	entry = entry ? entry : catalog.Unpublished(name, facts);
	unique_ptr<FunctionData> data;
	auto function = entry->GetScanFunction(context, data);
	// The holder's optimizer pushes them further than into this scan.
	function.filter_pushdown = false;
	auto scan = make_uniq<LogicalGet>(binder.GenerateTableIndex(), std::move(function), std::move(data), facts->types,
	                                  facts->names, entry->GetVirtualColumns());
	for (idx_t column = 0; column < facts->ColumnCount(); column++) {
		scan->AddColumnId(column);
	}
	return std::move(scan);
}

void ForgetParts(ClientContext &context) {
	context.registered_state->Remove(PlannedParts::KEY);
}

const Part *PartOf(ClientContext &context, LogicalOperator &op) {
	auto parts = ScanOf(op) ? context.registered_state->Get<PlannedParts>(PlannedParts::KEY) : nullptr;
	return parts && parts->by_name.count(ScanOf(op)->name) ? &parts->by_name.at(ScanOf(op)->name) : nullptr;
}

string RelationKey(const ScanBindData &scan) {
	return scan.schema == "public" || scan.schema == DEFAULT_SCHEMA ? scan.name : scan.schema + "\".\"" + scan.name;
}

uint64_t ShapeHash(LogicalOperator &plan) {
	hash_t shape = 0;
	auto add = [&](uint64_t value) { shape = Hash(shape + value); };
	EachOperator(plan, [&](LogicalOperator &op) { add(uint64_t(op.type)); });
	EachExpression(plan, [&](Bound &expression) {
		AnyPart(*expression, [&](const Expression &part) {
			auto column = ColumnOf(part);
			// Lists of any length have one shape.
			if (!part.IsScalar()) {
				add(column ? column->binding.column_index : Hash(FunctionName(part).c_str()));
			}
			return false;
		});
	});
	return shape;
}

void WritePartStage(Binder &binder, Plan &chain, Stage &stage) {
	auto place = &chain;
	while (!(*place)->children.empty()) {
		place = &(*place)->children[0];
	}
	auto &part = *PartOf(binder.context, **place);
	auto own = OperatorsOfScan((*place)->Cast<LogicalGet>());
	*place = make_uniq<LogicalEmptyResult>(std::move(*place));
	auto header = part.header;
	std::tie(header.last_table, header.shape) =
		std::tuple(binder.GenerateTableIndex(), header.shape + ShapeHash(*chain));
	MemoryStream stream(Allocator::Get(binder.context));
	WriteObject(stream, header);
	stream.WriteData(const_data_ptr_cast(part.plan.data()), part.plan.size());
	WriteObject(stream, *own);
	WriteObject(stream, *chain);
	stage.kind = RequestKind::PART;
	stage.plan.assign(const_char_ptr_cast(stream.GetData()), stream.GetPosition());
	std::tie(stage.versions, stage.keys, stage.is_spread, stage.periods) =
		std::tie(part.versions, part.keys, part.is_spread, part.periods);
}

} // namespace lbx
