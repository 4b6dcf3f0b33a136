#include "stored_fields.hpp"
#include "Plugins/DuckDBScan/subcolumns.hpp"

#include "duckdb/function/function_binder.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// Whether a column that is added to an input comes out of the operator, and changes nothing else.
bool PassesNewColumns(LogicalOperator &op) {
	bool passes = op.type == Op::LOGICAL_FILTER || op.type == Op::LOGICAL_WINDOW || op.type == Op::LOGICAL_UNNEST ||
	              op.type == Op::LOGICAL_ORDER_BY || op.type == Op::LOGICAL_LIMIT ||
	              JoinTypeOf(op) != JoinType::INVALID;
	return passes && !op.HasProjectionMap();
}

// The operator that defines a column of the reader's inputs, if new columns reach the reader from there.
LogicalOperator *SourceOf(LogicalOperator &reader, idx_t table) {
	bool is_correlated = reader.type == Op::LOGICAL_DEPENDENT_JOIN || reader.type == Op::LOGICAL_DELIM_JOIN;
	for (idx_t side = 0; side < (is_correlated ? 1 : reader.children.size()); side++) {
		auto &input = *reader.children[side];
		if (auto tables = input.GetTableIndex(); tables.size() == 1 && tables[0] == table) {
			return &input;
		}
		if (auto source = PassesNewColumns(input) ? SourceOf(input, table) : nullptr) {
			return source;
		}
	}
	return nullptr;
}

// The parts of an expression among whose values or elements it picks.
vector<Bound *> PickedParts(Expression &value) {
	vector<Bound *> parts;
	auto &name = FunctionName(value);
	if (name == ELEMENT_FUNCTION || name == ENTRY_FUNCTION || name == SINGLE_FUNCTION) {
		parts.push_back(name == ELEMENT_FUNCTION ? &ArgumentsOf(value).front() : &ArgumentsOf(value).back());
	} else if (value.GetExpressionClass() == ExpressionClass::BOUND_UNNEST) {
		parts.push_back(&value.Cast<BoundUnnestExpression>().child);
	} else if (value.GetExpressionClass() == ExpressionClass::BOUND_CASE) {
		for (auto &check : value.Cast<BoundCaseExpression>().case_checks) {
			parts.push_back(&check.then_expr);
		}
		parts.push_back(&value.Cast<BoundCaseExpression>().else_expr);
	}
	return parts;
}

// NULL or [NULL], as an outer join with a list has them, in another type.
std::optional<Value> NullsAs(Expression &value, const LogicalType &type) {
	if (value.GetExpressionClass() == ExpressionClass::BOUND_CAST) {
		return NullsAs(*value.Cast<BoundCastExpression>().child, type);
	}
	if (FunctionName(value) == "list_value" && ArgumentsOf(value).size() == 1 && type.id() == LogicalTypeId::LIST) {
		auto element = NullsAs(*ArgumentsOf(value)[0], ListType::GetChildType(type));
		return element ? std::optional(Value::LIST(element->type(), {*element})) : std::nullopt;
	}
	return ConstantOf(value) && ConstantOf(value)->IsNull() ? std::optional(Value(type)) : std::nullopt;
}

bool HasSubcolumns(LogicalGet &scan, const BoundColumnRefExpression &column) {
	auto rows = ScanOf(scan)->snapshot.lock();
	auto &id = scan.GetColumnIds()[column.binding.column_index];
	return rows && scan.projection_ids.empty() && !id.HasChildren() &&
	       (rows->Subcolumn(id.GetPrimaryIndex(), 0).IsValid() || FieldsOf(column.return_type).empty());
}

idx_t ReadSubcolumn(LogicalGet &scan, idx_t index, idx_t field) {
	auto rows = ScanOf(scan)->Hold();
	auto &ids = scan.GetMutableColumnIds();
	ColumnIndex id(rows->Subcolumn(ids[index].GetPrimaryIndex(), field).GetIndex());
	while (scan.names.size() <= id.GetPrimaryIndex()) {
		scan.returned_types.push_back(rows->types[scan.names.size()]);
		scan.names.push_back(rows->names[scan.names.size()]);
	}
	// With it the optimizer would look for the column in the catalog's entry.
	scan.function.get_bind_info = nullptr;
	idx_t place = std::find(ids.begin(), ids.end(), id) - ids.begin();
	if (place == ids.size()) {
		ids.push_back(id);
	}
	return place;
}

} // namespace

Bound Fields::Call(const string &name, vector<Bound> arguments) const {
	for (auto &function : ListPathFunctions()) {
		if (function.name == name) {
			return FunctionBinder(context).BindScalarFunction(std::move(function), std::move(arguments));
		}
	}
	return EngineCall(context, name, std::move(arguments));
}

bool Fields::IsStored(Expression &value) const {
	if (auto column = ColumnOf(value)) {
		return column->depth == 0 && value.return_type.IsNested() && IsStoredColumn(*column);
	}
	if (FunctionName(value) == "map_entries") {
		return IsStored(*ArgumentsOf(value)[0]);
	}
	auto parts = PickedParts(value);
	auto fits = [&](Bound *part) { return NullsAs(**part, (*part)->return_type) || IsStored(**part); };
	return !parts.empty() && !value.IsScalar() && std::all_of(parts.begin(), parts.end(), fits);
}

Bound Fields::Field(Expression &value, idx_t field) {
	auto [name, type] = FieldsOf(value.return_type)[field];
	if (auto nulls = NullsAs(value, type)) {
		return Literal(*nulls);
	}
	if (auto column = ColumnOf(value)) {
		return make_uniq<BoundColumnRefExpression>(value.HasAlias() ? value.GetAlias() + "." + name : name, type,
		                                           FieldOfColumn(column->binding, field));
	}
	auto &function = FunctionName(value);
	if (function == "map_entries") {
		return Field(*ArgumentsOf(value)[0], field);
	}
	auto copy = value.Copy();
	for (auto part : PickedParts(*copy)) {
		*part = Field(**part, field);
	}
	copy->return_type = type;
	copy->ClearAlias();
	return function.empty() ? std::move(copy) : Call(function, std::move(ArgumentsOf(*copy)));
}

Bound Fields::FirstLeaf(Expression &list) {
	return FieldsOf(list.return_type).empty() ? list.Copy() : FirstLeaf(*Field(list, 0));
}

bool SnapshotFields::IsStoredColumn(const BoundColumnRefExpression &column) const {
	return column.binding.table_index == table &&
	       (rows.Subcolumn(column.binding.column_index, 0).IsValid() || FieldsOf(column.return_type).empty());
}

ColumnBinding SnapshotFields::FieldOfColumn(ColumnBinding column, idx_t field) {
	return {table, rows.Subcolumn(column.column_index, field).GetIndex()};
}

bool ReaderFields::IsStoredColumn(const BoundColumnRefExpression &column) const {
	auto source = SourceOf(reader, column.binding.table_index);
	if (!source) {
		return false;
	}
	// Each level of a view may name the column below it several times.
	if (auto known = plan.is_stored.find(column.binding); known != plan.is_stored.end()) {
		return known->second;
	}
	bool is_stored = IsStoredIn(*source, column);
	return plan.is_stored[column.binding] = is_stored;
}

bool ReaderFields::IsStoredIn(LogicalOperator &source, const BoundColumnRefExpression &column) const {
	auto is_stored_in = [&](LogicalOperator &op) {
		auto &own = *op.expressions[column.binding.column_index];
		return own.return_type == column.return_type && ReaderFields(plan, op).IsStored(own);
	};
	if (IsUnionAll(source)) {
		auto is_stored_branch = [&](auto &branch) {
			return branch->type == Op::LOGICAL_PROJECTION && is_stored_in(*branch);
		};
		return std::all_of(source.children.begin(), source.children.end(), is_stored_branch);
	}
	if (source.type == Op::LOGICAL_PROJECTION || source.type == Op::LOGICAL_UNNEST) {
		return is_stored_in(source);
	}
	return ScanOf(source) && HasSubcolumns(source.Cast<LogicalGet>(), column);
}

ColumnBinding ReaderFields::FieldOfColumn(ColumnBinding column, idx_t field) {
	auto [known, is_new] = plan.added.try_emplace({column.table_index, column.column_index, field});
	if (is_new) {
		known->second = plan.AddField(*SourceOf(reader, column.table_index), column.column_index, field);
	}
	return known->second;
}

ColumnBinding StoredFields::AddField(LogicalOperator &source, idx_t index, idx_t field) {
	auto table = source.GetTableIndex()[0];
	if (ScanOf(source)) {
		return {table, ReadSubcolumn(source.Cast<LogicalGet>(), index, field)};
	}
	if (IsUnionAll(source)) {
		for (auto &branch : source.children) {
			AddField(*branch, index, field);
		}
		return {table, source.Cast<LogicalSetOperation>().column_count++};
	}
	ColumnBinding column(table, source.expressions.size());
	source.expressions.push_back(ReaderFields(*this, source).Field(*source.expressions[index], field));
	if (source.type == Op::LOGICAL_UNNEST) {
		written.emplace(column, written.count({table, index}) ? written[{table, index}] : index);
	}
	return column;
}

// The longest list decides the number of rows, so one column stays of each list that was written.
void StoredFields::DropUnread(LogicalUnnest &unnest) {
	context.FindLiveness();
	auto table = unnest.unnest_index;
	auto list_of = [&](idx_t index) { return written.count({table, index}) ? written[{table, index}] : index; };
	std::set<idx_t> kept, lists;
	for (idx_t i = 0; i < unnest.expressions.size(); i++) {
		if (context.liveness->IsRead(unnest, {table, i}) || IsCorrelatedColumn(*context.root, {table, i})) {
			kept.insert(i);
			lists.insert(list_of(i));
		}
	}
	for (idx_t i = unnest.expressions.size(); i-- > 0;) {
		if (lists.insert(list_of(i)).second) {
			kept.insert(i);
		}
	}
	EachExpression(*context.root, [&](Bound &expression) {
		ReplaceColumns(expression, [&](auto &column) {
			bool is_dropped = column.binding.table_index == table && !kept.count(column.binding.column_index);
			return is_dropped ? Literal(Value(column.return_type)) : nullptr;
		});
	});
	auto all = std::exchange(unnest.expressions, {});
	vector<ColumnBinding> before;
	for (auto index : kept) {
		before.emplace_back(table, index);
		unnest.expressions.push_back(std::move(all[index]));
	}
	RenameColumns(*context.root, before, unnest.GenerateColumnBindings(table, kept.size()));
}

// Parents come first, since one UNNEST may be the only reader of another.
void StoredFields::DropUnreadUnnests() {
	EachOperator(*context.root, [&](LogicalOperator &op) {
		if (op.type == Op::LOGICAL_UNNEST && written.count({op.GetTableIndex()[0], op.expressions.size() - 1})) {
			DropUnread(op.Cast<LogicalUnnest>());
		}
	});
}

} // namespace lbx
