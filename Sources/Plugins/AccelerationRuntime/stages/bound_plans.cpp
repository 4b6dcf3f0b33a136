// A bound plan is written from its root down: for each operator its kind, the number of its inputs, itself, and then
// those inputs.
#include "parts.hpp"

namespace lbx {
using namespace duckdb;

namespace {

enum class OperatorKind : uint8_t { PLAIN, SCAN, SUBQUERY };

// A holder binds it to its own rows, with its own subcolumns.
struct WrittenScan {
	uint32_t relation;
	idx_t table;
	vector<LogicalType> types;
	vector<ColumnIndex> columns;

	template <class Self, class Visit>
	static void EachField(Self &self, Visit visit) {
		visit(100, "relation", self.relation);
		visit(101, "table", self.table);
		visit(102, "types", self.types);
		visit(103, "columns", self.columns);
	}
	void Serialize(Serializer &writer) const {
		EachField(*this, [&](field_id_t id, auto tag, auto &value) { writer.WriteProperty(id, tag, value); });
	}
	static unique_ptr<WrittenScan> Deserialize(Deserializer &reader) {
		auto scan = make_uniq<WrittenScan>();
		EachField(*scan, [&](field_id_t id, auto tag, auto &value) { reader.ReadProperty(id, tag, value); });
		return scan;
	}
};

struct WrittenSubquery {
	LogicalDependentJoin &join;

	template <class Visit>
	static void EachField(LogicalDependentJoin &join, Visit visit) {
		visit(100, "type", join.join_type);
		visit(101, "mark", join.mark_index);
		visit(102, "mark_types", join.mark_types);
		visit(103, "conditions", join.conditions);
		visit(104, "predicate", join.predicate);
		visit(105, "join_condition", join.join_condition);
		visit(106, "expressions", join.expressions);
		visit(107, "arbitrary", join.arbitrary_expressions);
		visit(108, "operands", join.expression_children);
		visit(109, "distinct_columns", join.duplicate_eliminated_columns);
		visit(110, "subquery", join.subquery_type);
		visit(111, "child_types", join.child_types);
		visit(112, "child_targets", join.child_targets);
		visit(113, "perform_delim", join.perform_delim);
		visit(114, "any_join", join.any_join);
		visit(115, "propagates_nulls", join.propagate_null_values);
		visit(116, "is_lateral", join.is_lateral_join);
	}

	void Serialize(Serializer &writer) const {
		EachField(join, [&](field_id_t id, auto tag, auto &value) { writer.WriteProperty(id, tag, value); });
		// DuckDB leaves it unset for other subqueries.
		writer.WriteProperty(117, "comparison",
		                     join.subquery_type == SubqueryType::ANY ? join.comparison_type : ExpressionType::INVALID);
		vector<Bound> outer;
		for (auto &column : join.correlated_columns) {
			outer.push_back(
				make_uniq<BoundColumnRefExpression>(column.name, column.type, column.binding, column.depth));
		}
		writer.WriteProperty(118, "outer", outer);
		writer.WriteProperty(119, "row_number", join.correlated_columns.GetDelimIndex());
	}

	static unique_ptr<LogicalDependentJoin> Deserialize(Deserializer &reader) {
		auto join = make_uniq<LogicalDependentJoin>(JoinType::INNER);
		EachField(*join, [&](field_id_t id, auto tag, auto &value) { reader.ReadProperty(id, tag, value); });
		reader.ReadProperty(117, "comparison", join->comparison_type);
		auto outer = reader.ReadProperty<vector<Bound>>(118, "outer");
		auto row_number = reader.ReadProperty<idx_t>(119, "row_number");
		auto column = [&](idx_t i) {
			auto &own = *ColumnOf(*outer[i]);
			return CorrelatedColumnInfo(own.binding, own.return_type, own.GetAlias(), own.depth);
		};
		// The index of the row's number can only be set to zero, and grows with each column that is put before it.
		idx_t first = row_number < outer.size() ? row_number : 0;
		for (idx_t i = first; i < outer.size(); i++) {
			join->correlated_columns.AddColumnToBack(column(i));
		}
		if (row_number < outer.size()) {
			join->correlated_columns.SetDelimIndexToZero();
		}
		while (first > 0) {
			join->correlated_columns.AddColumn(column(--first));
		}
		return join;
	}
};

// While it lives the operator has no inputs, so that DuckDB writes it alone.
class DetachedInputs {
public:
	explicit DetachedInputs(LogicalOperator &op) : op(op) { inputs.swap(op.children); }
	DetachedInputs(const DetachedInputs &) = delete;
	~DetachedInputs() { inputs.swap(op.children); }

private:
	LogicalOperator &op;
	vector<Plan> inputs;
};

Plan ReadScan(MemoryStream &stream, ClientContext &context, const ScanReader &entry_of) {
	auto written = ReadObject<WrittenScan>(stream, context);
	auto &entry = entry_of(written->relation);
	if (entry.GetTypes() != written->types) {
		throw InvalidInputException("LBX-5004: this copy of \"%s\" has other columns than the stage reads", entry.name);
	}
	if (entry.relation.snapshot->is_partial) {
		throw BinderException("lbx:replan this worker has evicted epochs of \"%s\"", entry.name);
	}
	unique_ptr<FunctionData> data;
	auto function = entry.GetScanFunction(context, data);
	auto scan = make_uniq<LogicalGet>(written->table, std::move(function), std::move(data), written->types,
	                                  entry.GetColumns().GetColumnNames(), entry.GetVirtualColumns());
	scan->SetColumnIds(std::move(written->columns));
	return std::move(scan);
}

Plan ReadSubquery(MemoryStream &stream, ClientContext &context) {
	bound_parameter_map_t parameters;
	BinaryDeserializer reader(stream);
	reader.Set<ClientContext &>(context);
	reader.Set<bound_parameter_map_t &>(parameters);
	reader.Begin();
	auto join = WrittenSubquery::Deserialize(reader);
	reader.End();
	return std::move(join);
}

} // namespace

void WriteBoundPlan(MemoryStream &stream, LogicalOperator &plan, const ScanWriter &number_of) {
	bool is_subquery = plan.type == LogicalOperatorType::LOGICAL_DEPENDENT_JOIN;
	stream.Write(ScanOf(plan) ? OperatorKind::SCAN : is_subquery ? OperatorKind::SUBQUERY : OperatorKind::PLAIN);
	stream.Write<uint32_t>(plan.children.size());
	if (ScanOf(plan)) {
		auto &scan = plan.Cast<LogicalGet>();
		WriteObject(stream, WrittenScan{number_of(scan), scan.table_index, scan.returned_types, scan.GetColumnIds()});
	} else if (is_subquery) {
		WriteObject(stream, WrittenSubquery{plan.Cast<LogicalDependentJoin>()});
	} else {
		DetachedInputs detached(plan);
		WriteObject(stream, plan);
	}
	for (auto &child : plan.children) {
		WriteBoundPlan(stream, *child, number_of);
	}
}

Plan ReadBoundPlan(MemoryStream &stream, ClientContext &context, const ScanReader &entry_of) {
	auto kind = stream.Read<OperatorKind>();
	auto inputs = stream.Read<uint32_t>();
	auto plan = kind == OperatorKind::SCAN       ? ReadScan(stream, context, entry_of)
	            : kind == OperatorKind::SUBQUERY ? ReadSubquery(stream, context)
	                                             : ReadObject<LogicalOperator>(stream, context);
	for (; inputs > 0; inputs--) {
		plan->children.push_back(ReadBoundPlan(stream, context, entry_of));
	}
	return plan;
}

} // namespace lbx
