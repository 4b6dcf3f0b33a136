#include "plan_walks.hpp"
#include "list_paths.hpp"
#include "Plugins/DuckDBPostgres/functions/types/long_lists.hpp"

namespace lbx {
using namespace duckdb;
using Op = LogicalOperatorType;

void EachPlace(LogicalPlan &plan, const std::function<void(LogicalPlan &)> &visit) {
	for (auto &child : plan->children) {
		EachPlace(child, visit);
	}
	visit(plan);
}

void EachExpression(LogicalOperator &plan, const std::function<void(Bound &)> &visit) {
	EachOperator(plan, [&](LogicalOperator &op) {
		LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *expression) { visit(*expression); });
	});
}

bool Contains(LogicalOperator &plan, Op type) {
	return AnyOperator(plan, [&](LogicalOperator &op) { return op.type == type; });
}

void EachColumnRead(LogicalOperator &op, const std::function<void(const BoundColumnRefExpression &)> &visit) {
	LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *expression) { EachColumn(**expression, visit); });
}

TableSet DefinedTables(LogicalOperator &plan) {
	TableSet tables;
	EachOperator(plan, [&](LogicalOperator &op) {
		for (auto table : op.GetTableIndex()) {
			tables.insert(table);
		}
		if (JoinTypeOf(op) == JoinType::MARK) {
			tables.insert(op.Cast<LogicalJoin>().mark_index);
		}
		// The row number that DuckDB will add where an outer value is a list.
		if (op.type == Op::LOGICAL_DEPENDENT_JOIN && !op.Cast<LogicalDependentJoin>().perform_delim) {
			auto &outer = op.Cast<LogicalDependentJoin>().correlated_columns;
			if (outer.GetDelimIndex() < outer.size()) {
				tables.insert(outer[outer.GetDelimIndex()].binding.table_index);
			}
		}
	});
	return tables;
}

TableSet OutputTables(LogicalOperator &plan) {
	TableSet tables;
	LogicalJoin::GetTableReferences(plan, tables);
	return tables;
}

bool ReadsOnly(const Expression &expression, const TableSet &tables) {
	bool reads = false, reads_other = false;
	EachColumn(expression,
	           [&](auto &column) { (tables.count(column.binding.table_index) ? reads : reads_other) = true; });
	return reads && !reads_other;
}

bool ReadsOuterColumns(LogicalOperator &plan) {
	auto tables = DefinedTables(plan);
	return AnyOperator(plan, [&](LogicalOperator &op) {
		bool reads = false;
		EachColumnRead(op, [&](auto &column) { reads |= !tables.count(column.binding.table_index); });
		return reads;
	});
}

void CollectReaders(LogicalPlan &plan, idx_t item, vector<LogicalPlan *> &readers) {
	if (plan->type == Op::LOGICAL_CTE_REF && plan->Cast<LogicalCTERef>().cte_index == item) {
		readers.push_back(&plan);
	}
	for (auto &child : plan->children) {
		CollectReaders(child, item, readers);
	}
}

static void Rename(LogicalOperator &op, const column_binding_map_t<ColumnBinding> &names,
                   const LogicalOperator *except) {
	if (&op == except) {
		return;
	}
	auto rename = [&](ColumnBinding &binding) {
		auto found = names.find(binding);
		binding = found == names.end() ? binding : found->second;
	};
	LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *expression) {
		ExpressionIterator::VisitExpressionMutable<BoundColumnRefExpression>(
			*expression, [&](BoundColumnRefExpression &column, Bound &) { rename(column.binding); });
	});
	if (op.type == Op::LOGICAL_DEPENDENT_JOIN) {
		for (auto &outer : op.Cast<LogicalDependentJoin>().correlated_columns) {
			rename(outer.binding);
		}
	}
	for (auto &child : op.children) {
		// A rewrite may have taken it for the moment.
		if (child) {
			Rename(*child, names, except);
		}
	}
}

void RenameColumns(LogicalOperator &root, const vector<ColumnBinding> &before, const vector<ColumnBinding> &after,
                   const LogicalOperator *except) {
	column_binding_map_t<ColumnBinding> names;
	for (idx_t i = 0; i < before.size(); i++) {
		names.emplace(before[i], after[i]);
	}
	Rename(root, names, except);
}

void ResetDepth(Bound &expression) {
	ExpressionIterator::VisitExpressionMutable<BoundColumnRefExpression>(
		expression, [](BoundColumnRefExpression &column, Bound &) { column.depth = 0; });
}

void AddFilter(LogicalPlan &plan, Bound condition) {
	if (plan->type != Op::LOGICAL_FILTER) {
		PutAbove(plan, make_uniq<LogicalFilter>());
	}
	auto &conditions = plan->expressions;
	if (std::none_of(conditions.begin(), conditions.end(), [&](auto &own) { return own->Equals(*condition); })) {
		conditions.push_back(std::move(condition));
	}
}

vector<Bound> ConditionsOf(LogicalOperator &op) {
	vector<Bound> conditions;
	if (op.type == Op::LOGICAL_ANY_JOIN) {
		conditions.push_back(op.Cast<LogicalAnyJoin>().condition->Copy());
	} else if (op.type == Op::LOGICAL_COMPARISON_JOIN) {
		auto &own = op.Cast<LogicalComparisonJoin>();
		for (auto &condition : own.conditions) {
			conditions.push_back(make_uniq<BoundComparisonExpression>(condition.comparison, condition.left->Copy(),
			                                                          condition.right->Copy()));
		}
		if (own.predicate) {
			conditions.push_back(own.predicate->Copy());
		}
	}
	for (idx_t i = 0; op.type == Op::LOGICAL_FILTER && i < op.expressions.size(); i++) {
		conditions.push_back(op.expressions[i]->Copy());
	}
	Normalize(conditions);
	return conditions;
}

JoinType JoinTypeOf(const LogicalOperator &op) {
	switch (op.type) {
	case Op::LOGICAL_COMPARISON_JOIN:
	case Op::LOGICAL_ANY_JOIN:
	case Op::LOGICAL_DELIM_JOIN:
	case Op::LOGICAL_DEPENDENT_JOIN:
		return op.Cast<LogicalJoin>().join_type;
	default:
		return op.type == Op::LOGICAL_CROSS_PRODUCT ? JoinType::INNER : JoinType::INVALID;
	}
}

bool KeepsRowsOf(const LogicalOperator &join, idx_t side) {
	auto type = JoinTypeOf(join);
	bool is_correlated = join.type == Op::LOGICAL_DELIM_JOIN || join.type == Op::LOGICAL_DEPENDENT_JOIN;
	if (is_correlated && join.Cast<LogicalComparisonJoin>().delim_flipped) {
		return false;
	}
	bool keeps_left = type == JoinType::LEFT || type == JoinType::SEMI || type == JoinType::ANTI ||
	                  type == JoinType::MARK || type == JoinType::SINGLE;
	return side == 0 ? type == JoinType::INNER || keeps_left : type == JoinType::INNER && !is_correlated;
}

bool HasBlockBelow(LogicalOperator &plan) {
	return AnyOperator(plan, [](LogicalOperator &op) {
		return op.type != Op::LOGICAL_GET && op.type != Op::LOGICAL_PROJECTION && op.type != Op::LOGICAL_FILTER &&
		       JoinTypeOf(op) == JoinType::INVALID;
	});
}

bool ReadsByPosition(const LogicalOperator &op) {
	switch (op.type) {
	case Op::LOGICAL_PROJECTION:
	case Op::LOGICAL_FILTER:
	case Op::LOGICAL_AGGREGATE_AND_GROUP_BY:
	case Op::LOGICAL_WINDOW:
	case Op::LOGICAL_UNNEST:
	case Op::LOGICAL_ORDER_BY:
	case Op::LOGICAL_LIMIT:
	case Op::LOGICAL_DISTINCT:
	case Op::LOGICAL_EXPRESSION_GET:
		return false;
	case Op::LOGICAL_DEPENDENT_JOIN:
		return op.Cast<LogicalDependentJoin>().subquery_type == SubqueryType::ANY;
	default:
		return JoinTypeOf(op) == JoinType::INVALID;
	}
}

idx_t ColumnOrigin::DistinctValues() const {
	auto rows = scan ? ScanOf(*scan)->Known() : nullptr;
	if (!rows) {
		return SIZE_MAX;
	}
	auto known = rows->ColumnStatistics(column);
	auto count = known ? known->GetDistinctCount() : 0;
	return count > 0 ? MinValue(count, rows->RowCount()) : rows->RowCount();
}

bool ColumnOrigin::LooksUnique() const {
	constexpr double DISTINCT_SHARE_MIN = 0.85;
	auto rows = scan ? ScanOf(*scan)->Known() : nullptr;
	return rows && DistinctValues() >= DISTINCT_SHARE_MIN * rows->RowCount();
}

ColumnOrigin OriginOf(LogicalOperator &plan, const Expression &expression) {
	auto column = ColumnOf(WithoutIntegerWidening(expression));
	if (!column) {
		return {};
	}
	auto [table, index] = column->binding;
	ColumnOrigin origin;
	AnyOperator(plan, [&, table = table, index = index](LogicalOperator &op) {
		if (ScanOf(op) && op.Cast<LogicalGet>().table_index == table) {
			auto &id = op.Cast<LogicalGet>().GetColumnIds()[index];
			origin = id.IsVirtualColumn() ? ColumnOrigin() : ColumnOrigin{&op.Cast<LogicalGet>(), id.GetPrimaryIndex()};
		} else if (op.type == Op::LOGICAL_PROJECTION && op.Cast<LogicalProjection>().table_index == table) {
			origin = OriginOf(*op.children[0], *op.expressions[index]);
		} else {
			return false;
		}
		return true;
	});
	return origin;
}

void AddStrictColumns(const Expression &expression, column_binding_set_t &columns) {
	auto kind = expression.GetExpressionType();
	bool is_strict = kind == ExpressionType::OPERATOR_CAST || kind == ExpressionType::OPERATOR_NOT ||
	                 (kind >= ExpressionType::COMPARE_EQUAL && kind <= ExpressionType::COMPARE_GREATERTHANOREQUALTO);
	if (auto column = ColumnOf(expression)) {
		columns.insert(column->binding);
	} else if (kind == ExpressionType::COMPARE_IN || kind == ExpressionType::COMPARE_NOT_IN) {
		AddStrictColumns(*expression.Cast<BoundOperatorExpression>().children[0], columns);
	} else if (expression.GetExpressionClass() == ExpressionClass::BOUND_BETWEEN) {
		AddStrictColumns(*expression.Cast<BoundBetweenExpression>().input, columns);
	} else if (expression.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION) {
		is_strict = expression.Cast<BoundFunctionExpression>().function.GetNullHandling() ==
		            FunctionNullHandling::DEFAULT_NULL_HANDLING;
	}
	if (is_strict) {
		ExpressionIterator::EnumerateChildren(expression,
		                                      [&](const Expression &child) { AddStrictColumns(child, columns); });
	}
}

// A step of a path into a nested value, which the fast paths take like a column (ADR 0048).
static bool PicksNestedValue(const Expression &call) {
	static const std::set<string> steps{"struct_extract", "struct_extract_at", "array_extract",     "list_extract",
	                                    "map_extract",    "element_at",        "map_extract_value", "map_keys",
	                                    "map_values",     "map_entries",       "list_transform",    "list_filter"};
	if (IsPathCall(call) || FunctionName(call) == SINGLE_FUNCTION) {
		return true;
	}
	return steps.count(FunctionName(call)) &&
	       call.Cast<BoundFunctionExpression>().children[0]->return_type.IsNested() &&
	       (!LambdaOf(call) || IsCheap(*LambdaOf(call)));
}

bool IsCheap(const Expression &expression) {
	if (expression.IsFoldable()) {
		return true;
	}
	bool only_reads = LongListOf(expression) || PicksNestedValue(expression);
	auto kind = only_reads ? ExpressionClass::BOUND_OPERATOR : expression.GetExpressionClass();
	bool computes = kind == ExpressionClass::BOUND_FUNCTION || kind == ExpressionClass::BOUND_CAST;
	auto is_fixed = [](const Expression &own) { return TypeIsConstantSize(own.return_type.InternalType()); };
	bool is_cheap = !computes || is_fixed(expression);
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) {
		is_cheap = is_cheap && (child.IsFoldable() || ((!computes || is_fixed(child)) && IsCheap(child)));
	});
	return is_cheap;
}

} // namespace lbx
