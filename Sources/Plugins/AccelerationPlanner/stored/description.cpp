#include "description.hpp"
#include "Plugins/DuckDBPostgres/functions/types/long_lists.hpp"
#include "Plugins/AccelerationBasics/plan/properties.hpp"
#include "Plugins/AccelerationBasics/terms/kernel_plan.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// A column with fewer values is a kind or a state, of which a report may well have a subquery for each.
constexpr idx_t KINDS_MAX = 12;
// A report may compare two periods.
constexpr idx_t PERIODS_MAX = 2;

// A literal, a parameter or the clock.
bool HasLiteral(const Expression &expression) {
	bool has = expression.IsScalar() || expression.HasParameter();
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { has = has || HasLiteral(child); });
	return has;
}

bool ReadsColumn(const Expression &expression) {
	bool reads = false;
	EachColumn(expression, [&](auto &) { reads = true; });
	return reads;
}

const Expression &WithoutMarker(const Expression &condition) {
	return IsCallOf(condition, POLICY_MARKER) ? *condition.Cast<BoundFunctionExpression>().children[0] : condition;
}

bool IsSorted(LogicalOperator &op) {
	return op.type == LogicalOperatorType::LOGICAL_ORDER_BY ||
	       (op.type == LogicalOperatorType::LOGICAL_PROJECTION && IsSorted(*op.children[0]));
}

// Whether rows that agree in these keys all pass the condition or all fail it.
bool ReadsOnlyKeys(const LiftedCondition &condition, const vector<std::optional<Digest>> &keys) {
	bool are_exact = true;
	EachColumn(*condition.expression, [&](auto &column) { are_exact &= EqualsByBytes(column.return_type); });
	auto is_key = [&](const Digest &column) { return std::count(keys.begin(), keys.end(), column) > 0; };
	return are_exact && std::all_of(condition.columns.begin(), condition.columns.end(), is_key);
}

} // namespace

const BoundColumnRefExpression *ComparedColumn(const Expression &marked) {
	auto &condition = WithoutMarker(marked);
	bool compares = condition.GetExpressionType() == ExpressionType::COMPARE_IN || LongListOf(condition) ||
	                condition.GetExpressionClass() == ExpressionClass::BOUND_BETWEEN ||
	                (condition.GetExpressionClass() == ExpressionClass::BOUND_COMPARISON &&
	                 condition.GetExpressionType() != ExpressionType::COMPARE_NOTEQUAL);
	vector<const Expression *> operands;
	ExpressionIterator::EnumerateChildren(condition, [&](const Expression &child) {
		if (compares && ReadsColumn(child)) {
			operands.push_back(&child);
		}
	});
	auto operand = operands.size() == 1 ? operands[0] : nullptr;
	bool is_cast = operand && operand->GetExpressionClass() == ExpressionClass::BOUND_CAST;
	return !operand ? nullptr : ColumnOf(is_cast ? *operand->Cast<BoundCastExpression>().child : *operand);
}

bool PicksID(LogicalOperator &filter, const Expression &condition) {
	auto column = condition.GetExpressionType() == ExpressionType::COMPARE_EQUAL ? ComparedColumn(condition) : nullptr;
	auto origin = column && !TicksPerDay(column->return_type) ? OriginOf(filter, *column) : ColumnOrigin();
	return origin.scan && origin.DistinctValues() > KINDS_MAX;
}

Description::Description(PlanKnowledge &plans, LogicalOperator &root, const string &settings)
	: plans(plans), columns([this](const ColumnBinding &column) { return OfColumn(column); }) {
	writer.Add(settings);
	conditions = Visit(root);
	// Only the version of a dataset or table says when the rows are outdated.
	key = inputs.empty() ? std::nullopt : writer.Finish();
}

Description::Conditions Description::Visit(LogicalOperator &op) {
	if (!writer.is_complete) {
		return {};
	}
	switch (op.type) {
	case Op::LOGICAL_PROJECTION:
		definitions[op.GetTableIndex()[0]] = {&op, operator_count};
		return Visit(*op.children[0]);
	case Op::LOGICAL_FILTER:
		return VisitFilter(op);
	case Op::LOGICAL_MATERIALIZED_CTE:
		return Visit(*op.children[1]);
	default:
		break;
	}
	for (auto table : op.GetTableIndex()) {
		definitions[table] = {&op, operator_count};
	}
	if (JoinTypeOf(op) == JoinType::MARK) {
		definitions[op.Cast<LogicalJoin>().mark_index] = {&op, operator_count};
	}
	operator_count++;
	writer.Add(uint64_t(op.type)).Add(uint64_t(op.children.size()));
	switch (op.type) {
	case Op::LOGICAL_AGGREGATE_AND_GROUP_BY:
		return VisitAggregate(op.Cast<LogicalAggregate>());
	case Op::LOGICAL_WINDOW:
		return VisitWindow(op);
	case Op::LOGICAL_DISTINCT:
		return VisitDistinct(op.Cast<LogicalDistinct>());
	case Op::LOGICAL_UNNEST: {
		auto own = Visit(*op.children[0]);
		return AddExpressions(op), own;
	}
	default:
		return JoinTypeOf(op) != JoinType::INVALID ? VisitJoin(op) : (VisitOther(op), Conditions());
	}
}

void Description::VisitSealed(LogicalOperator &op) {
	Seal(Visit(op));
}

// Rows that a policy has filtered would serve one user alone, and only until the policy changes.
void Description::Seal(const Conditions &own) {
	vector<std::optional<Digest>> digests;
	for (auto &condition : own) {
		digests.push_back(condition.is_policy ? std::nullopt : condition.digest);
		if (auto &test = *condition.expression; digests.back() && HasLiteral(test)) {
			bool is_of_time =
				AnyPart(test, [](auto &part) { return part.IsScalar() && TicksPerDay(part.return_type); });
			DigestWriter place;
			for (auto scan : inputs) {
				place.Add(scan->schema).Add(scan->name);
			}
			place.Add(operator_count)
				.Add(uint64_t(test.GetExpressionType()))
				.AddSet({condition.columns.begin(), condition.columns.end()});
			idx_t values_max = PicksID(*condition.filter, test) ? 1 : is_of_time ? PERIODS_MAX : KINDS_MAX;
			literals.push_back({*place.Finish(), *condition.digest, values_max});
		}
	}
	writer.AddSet(std::move(digests));
}

Description::Conditions Description::Keep(Conditions own, const std::function<bool(LiftedCondition &)> &passes) {
	Conditions kept, sealed;
	for (auto &condition : own) {
		(passes(condition) ? kept : sealed).push_back(std::move(condition));
	}
	Seal(sealed);
	return kept;
}

// Conditions without a literal are those of joins, or never change. They go into the key with their place.
Description::Conditions Description::VisitFilter(LogicalOperator &filter) {
	auto number = operator_count;
	auto own = Visit(*filter.children[0]);
	Conditions fixed;
	for (auto &expression : filter.expressions) {
		LiftedCondition condition{&filter, expression.get(), DigestWriter().Add(*expression, columns).Finish()};
		condition.is_policy = IsCallOf(*expression, POLICY_MARKER);
		EachColumn(*expression, [&](auto &column) {
			auto digest = OfColumn(column.binding);
			writer.is_complete &= digest.has_value();
			condition.columns.push_back(digest.value_or(Digest()));
		});
		bool lifts = condition.is_policy ? ScanOf(*filter.children[0]) != nullptr : HasLiteral(*expression);
		(lifts ? own : fixed).push_back(std::move(condition));
	}
	if (!fixed.empty()) {
		writer.Add(uint64_t(Op::LOGICAL_FILTER)).Add(number);
		Seal(fixed);
	}
	return own;
}

Description::Conditions Description::VisitJoin(LogicalOperator &join) {
	Conditions own;
	for (idx_t side = 0; side < 2; side++) {
		for (auto &condition : Keep(Visit(*join.children[side]), [&](auto &) { return KeepsRowsOf(join, side); })) {
			own.push_back(std::move(condition));
		}
	}
	writer.AddOptions(join);
	// DuckDB finds the outer values of a dependent join again, and may number the rows for it.
	bool is_dependent = join.type == Op::LOGICAL_DEPENDENT_JOIN;
	idx_t skipped = is_dependent ? join.Cast<LogicalDependentJoin>().duplicate_eliminated_columns.size() : 0, seen = 0;
	LogicalOperatorVisitor::EnumerateExpressions(join, [&](Bound *expression) {
		if (seen++ >= skipped) {
			writer.Add(**expression, columns);
		}
	});
	writer.Add(UINT64_MAX);
	if (is_dependent && join.Cast<LogicalDependentJoin>().subquery_type == SubqueryType::ANY) {
		AddColumns(*join.children[1]);
	}
	return own;
}

Description::Conditions Description::VisitAggregate(LogicalAggregate &aggregate) {
	auto number = operator_count;
	auto own = Visit(*aggregate.children[0]);
	if (!HasPlainGroups(aggregate)) {
		Seal(own);
		writer.AddOptions(aggregate);
		for (auto &group : aggregate.groups) {
			writer.Add(*group, columns);
		}
		return {};
	}
	return KeepByKeys(aggregate, std::move(own), {KeysOf(aggregate.groups, number)}, true);
}

Description::Conditions Description::VisitWindow(LogicalOperator &window) {
	auto number = operator_count;
	auto own = Visit(*window.children[0]);
	vector<Keys> partitions;
	for (auto &call : window.expressions) {
		partitions.push_back(KeysOf(call->Cast<BoundWindowExpression>().partitions, number));
	}
	return KeepByKeys(window, std::move(own), partitions, false);
}

Description::Conditions Description::VisitDistinct(LogicalDistinct &distinct) {
	auto number = operator_count;
	auto own = Visit(*distinct.children[0]);
	writer.AddOptions(distinct);
	if (distinct.order_by) {
		writer.Add(distinct.order_by->orders, columns);
	}
	writer.is_complete &= distinct.order_by || distinct.distinct_type == DistinctType::DISTINCT;
	return KeepByKeys(distinct, std::move(own), {KeysOf(distinct.distinct_targets, number)}, true);
}

Description::Keys Description::KeysOf(const vector<Bound> &values, idx_t number) {
	Keys keys;
	for (auto &value : values) {
		keys.push_back(OfValue(*value, number));
	}
	return keys;
}

Description::Conditions Description::KeepByKeys(LogicalOperator &op, Conditions own, const vector<Keys> &written,
                                                bool is_in_key) {
	Keys keys = is_in_key ? written[0] : Keys();
	own = Keep(std::move(own), [&](LiftedCondition &condition) {
		if (std::all_of(written.begin(), written.end(), [&](auto &list) { return ReadsOnlyKeys(condition, list); })) {
			return true;
		}
		// One value of the column leaves the same groups as there were.
		auto &test = WithoutMarker(*condition.expression);
		auto column = test.GetExpressionType() == ExpressionType::COMPARE_EQUAL ? ComparedColumn(test) : nullptr;
		bool is_key = false;
		ExpressionIterator::EnumerateChildren(test, [&](const Expression &side) {
			is_key |= column && &WithoutIntegerWidening(side) == column && EqualsByBytes(side.return_type);
		});
		// A window keeps each row, so it would be stored for all kinds and states where one is asked for.
		is_key = is_key && (op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY || condition.is_policy ||
		                    PicksID(*condition.filter, test));
		if (is_key) {
			keys.push_back(condition.columns[0]);
			condition.grouped_in.push_back(&op);
		}
		return is_key;
	});
	writer.Add(UINT64_MAX).AddSet(std::move(keys));
	return own;
}

void Description::VisitGet(LogicalGet &get) {
	if (auto scan = ScanOf(get)) {
		// The facts of a table have an id, and those of a stream's view have none.
		auto &rows = scan->facts ? scan->facts : scan->entry->relation.snapshot;
		writer.is_complete &= rows && !rows->dataset.id.empty() && !rows->sharding && !rows->is_partial;
		writer.Add(rows ? rows->dataset.id : "");
		inputs.push_back(scan);
		return;
	}
	writer.Add(get.function.name).Add(uint64_t(get.ordinality_idx.IsValid())).Add(uint64_t(get.parameters.size()));
	for (auto &parameter : get.parameters) {
		writer.Add(parameter);
	}
	// The binder has computed these arguments, perhaps from the clock. Another value gives another key.
	writer.is_complete &= get.named_parameters.empty() && get.projected_input.empty();
	for (auto &child : get.children) {
		AddColumns(*child);
	}
}

void Description::VisitItem(idx_t item) {
	auto [found, is_new] = items.try_emplace(item, operator_count);
	writer.Add(found->second);
	if (is_new && plans.items.count(item)) {
		VisitSealed(*plans.items[item]->children[0]);
	} else if (is_new) {
		writer.is_complete = false;
	}
}

void Description::VisitOther(LogicalOperator &op) {
	if (op.type == Op::LOGICAL_RECURSIVE_CTE) {
		items[op.Cast<LogicalCTE>().table_index] = operator_count - 1;
	}
	for (auto &child : op.children) {
		VisitSealed(*child);
	}
	AddExpressions(op);
	if (op.type == Op::LOGICAL_GET) {
		return VisitGet(op.Cast<LogicalGet>());
	}
	if (op.type == Op::LOGICAL_CTE_REF) {
		writer.Add(uint64_t(op.Cast<LogicalCTERef>().is_recurring));
		return VisitItem(op.Cast<LogicalCTERef>().cte_index);
	}
	writer.AddOptions(op).is_complete &= op.type != Op::LOGICAL_LIMIT || IsSorted(*op.children[0]);
	// The other set operations compare all columns.
	for (idx_t i = 0; op.children.size() > 1 && !IsUnionAll(op) && i < op.children.size(); i++) {
		AddColumns(*op.children[i]);
	}
}

void Description::AddExpressions(LogicalOperator &op) {
	LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *expression) { writer.Add(**expression, columns); });
	writer.Add(UINT64_MAX);
}

void Description::AddColumns(LogicalOperator &op) {
	for (auto &column : op.GetColumnBindings()) {
		writer.Add(OfColumn(column));
	}
	writer.Add(UINT64_MAX);
}

std::optional<Digest> Description::OfValue(const Expression &value, idx_t number) {
	return ColumnOf(value) ? OfColumn(ColumnOf(value)->binding)
	                       : DigestWriter().Add(number).Add(value, columns).Finish();
}

// By its name, so that it outlasts a refresh that adds columns.
Digest Description::OfScanColumn(const LogicalGet &scan, column_t column) const {
	return *DigestWriter().Add(definitions.at(scan.table_index).number).Add(scan.names[column]).Finish();
}

std::optional<Digest> Description::OfColumn(const ColumnBinding &column) {
	auto found = known.find(column);
	return found != known.end() ? found->second : known[column] = Compute(column);
}

std::optional<Digest> Description::Compute(const ColumnBinding &column) {
	auto found = definitions.find(column.table_index);
	if (found == definitions.end()) {
		return {};
	}
	auto &op = *found->second.op;
	auto number = found->second.number, index = column.column_index;
	DigestWriter own;
	own.Add(UINT64_MAX).Add(number);
	if (op.type == Op::LOGICAL_PROJECTION) {
		return OfValue(*op.expressions[index], number);
	} else if (op.type == Op::LOGICAL_GET) {
		auto &ids = op.Cast<LogicalGet>().GetColumnIds();
		bool is_plain = index < ids.size() && !ids[index].IsVirtualColumn() && !ids[index].HasChildren();
		return is_plain ? std::optional(OfScanColumn(op.Cast<LogicalGet>(), ids[index].GetPrimaryIndex()))
		                : std::nullopt;
	} else if (op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY &&
	           column.table_index != op.Cast<LogicalAggregate>().aggregate_index) {
		auto &aggregate = op.Cast<LogicalAggregate>();
		if (column.table_index != aggregate.group_index) {
			return {};
		}
		return HasPlainGroups(op) ? OfValue(*aggregate.groups[index], number + 1) : own.Add(index).Finish();
	} else if (op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY || op.type == Op::LOGICAL_WINDOW ||
	           op.type == Op::LOGICAL_UNNEST) {
		return own.Add(UINT64_MAX).Add(*op.expressions[index], columns).Finish();
	} else if (op.type == Op::LOGICAL_CTE_REF && plans.items.count(op.Cast<LogicalCTERef>().cte_index)) {
		auto &definition = *plans.items[op.Cast<LogicalCTERef>().cte_index]->children[0];
		return own.Add(OfColumn(definition.GetColumnBindings()[index])).Finish();
	}
	for (idx_t i = 0; IsUnionAll(op) && i < op.children.size(); i++) {
		own.Add(OfColumn(op.children[i]->GetColumnBindings()[index]));
	}
	return (IsUnionAll(op) ? own : own.Add(index)).Finish();
}

} // namespace lbx
