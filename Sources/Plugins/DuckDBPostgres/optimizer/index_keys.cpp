// Finds the keys of a scan in the conditions above it:
//
//   WHERE id = $1, id IN (1, 5), id = 1 OR id = 5     values of a column
//   WHERE lower(mail) = 'a'                           a value of what an expression index derives
//   WHERE … AND deleted_at IS NULL                    true for the condition of a partial index
//   WHERE id = ANY ($1), JOIN (VALUES …)              values of a column, from the other side of a join
#include "index_keys.hpp"
#include "../dialect.hpp"
#include "../functions/binding.hpp"
#include "../functions/numeric/open_type.hpp"
#include "../passes/collations.hpp"
#include "Plugins/DuckDBScan/scan_keys.hpp"
#include "guards.hpp"
#include "listed_values.hpp"

#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/parser/parser.hpp"
#include "duckdb/parser/query_node/select_node.hpp"
#include "duckdb/parser/tableref/emptytableref.hpp"
#include "duckdb/planner/expression_iterator.hpp"

namespace lbx::optimizer {

namespace {

ScanBindData *IndexedScanOf(LogicalOperator &op) {
	if (op.type != Op::LOGICAL_GET || op.Cast<LogicalGet>().function.name != "lbx_scan") {
		return nullptr;
	}
	auto &scan = op.Cast<LogicalGet>().bind_data->Cast<ScanBindData>();
	auto table = scan.live.lock();
	return IsGeneric(scan) || (table && table->find) ? &scan : nullptr;
}

// Generic plans do, and the queries of changes, row locks and foreign keys, which read row ids.
bool WantsKeys(LogicalOperator &op) {
	if (auto scan = IndexedScanOf(op); !scan || IsGeneric(*scan)) {
		return scan;
	}
	auto &columns = op.Cast<LogicalGet>().GetColumnIds();
	return std::any_of(columns.begin(), columns.end(), [](auto &column) { return column.IsRowIdColumn(); });
}

// The operand of a cast or of a call with one argument; otherwise null.
const Expression *OnlyOperand(const Expression &value) {
	if (value.GetExpressionClass() == ExpressionClass::BOUND_CAST) {
		return value.Cast<BoundCastExpression>().child.get();
	}
	bool is_call = value.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION;
	auto arguments = is_call ? &value.Cast<BoundFunctionExpression>().children : nullptr;
	return arguments && arguments->size() == 1 ? arguments->front().get() : nullptr;
}

// lower(x) or upper(x), which a query has in the form for its collation.
bool ChangesCase(const Expression &indexed) {
	auto operand = IsCallOf(indexed, "lower") || IsCallOf(indexed, "upper") ? OnlyOperand(indexed) : nullptr;
	while (operand && OnlyOperand(*operand)) {
		operand = OnlyOperand(*operand);
	}
	return operand && BindingOf(*operand);
}

class KeyFinder {
public:
	KeyFinder(ClientContext &context, LogicalGet &get, const vector<const Expression *> &above)
		: context(context), get(get), scan(*IndexedScanOf(get)), first_derived(scan.Known()->ShownCount()) {
		for (auto condition : above) {
			conditions.push_back(ByTableColumns(condition->Copy()));
		}
		LogicalFilter::SplitPredicates(conditions);
		if (!conditions.empty() && scan.facts) {
			for (auto &sql : scan.entry->relation.live->derived) {
				derived.push_back(sql.empty() ? nullptr
				                              : BindIndexedExpression(context, sql, *scan.entry, get.table_index));
				if (derived.back() && ChangesCase(*derived.back())) {
					CollateIndexedExpression(context, get, derived.back());
				}
			}
		}
	}

	ScanKeys Find() {
		ScanKeys keys;
		for (auto &condition : conditions) {
			if (ScanKeys own; AddValues(*condition, own) && own.columns.size() == 1) {
				keys.columns.merge(own.columns);
			}
		}
		for (idx_t i = 0; i < derived.size(); i++) {
			if (derived[i] && derived[i]->return_type == LogicalType::BOOLEAN && IsImplied(*derived[i], keys)) {
				keys.columns[first_derived + i] = {LogicalType::BOOLEAN,
				                                   Arguments(make_uniq<BoundConstantExpression>(Value::BOOLEAN(true)))};
			}
		}
		return keys;
	}

private:
	// A plan numbers the columns that a scan reads, and an index those of the table.
	Bound ByTableColumns(Bound condition) const {
		ExpressionIterator::VisitExpressionMutable<BoundColumnRefExpression>(condition, [&](auto &column, Bound &) {
			if (column.binding.table_index == get.table_index) {
				auto &read = get.GetColumnIds()[column.binding.column_index];
				column.binding.column_index = read.HasChildren() ? DConstants::INVALID_INDEX : read.GetPrimaryIndex();
			}
		});
		return condition;
	}

	// 'a' and 'a'::text are one constant.
	bool IsSame(const Expression &one, const Expression &other) const {
		if (one.GetExpressionType() != other.GetExpressionType()) {
			return false;
		}
		auto left = one.Copy(), right = other.Copy();
		FoldConstants(context, left);
		FoldConstants(context, right);
		return left->Equals(*right);
	}

	optional_idx ColumnOf(const Expression &value) const {
		if (auto binding = BindingOf(value)) {
			bool is_own = binding->table_index == get.table_index && binding->column_index < first_derived;
			return is_own ? optional_idx(binding->column_index) : optional_idx();
		}
		for (idx_t i = 0; i < derived.size(); i++) {
			if (derived[i] && IsSame(*derived[i], value)) {
				return first_derived + i;
			}
		}
		return optional_idx();
	}

	// True if each row that meets the condition has one of the values that were added.
	bool AddValues(const Expression &condition, ScanKeys &keys) const {
		switch (condition.GetExpressionType()) {
		case ExpressionType::COMPARE_EQUAL: {
			auto &sides = condition.Cast<BoundComparisonExpression>();
			return AddValue(*sides.left, *sides.right, keys) || AddValue(*sides.right, *sides.left, keys);
		}
		case ExpressionType::COMPARE_IN: {
			auto &items = condition.Cast<BoundOperatorExpression>().children;
			return items.size() <= LBX_INDEX_ROWS_MAX + 1 &&
			       std::all_of(items.begin() + 1, items.end(),
			                   [&](auto &item) { return AddValue(*items[0], *item, keys); });
		}
		case ExpressionType::CONJUNCTION_OR: {
			auto &terms = condition.Cast<BoundConjunctionExpression>().children;
			return std::all_of(terms.begin(), terms.end(), [&](auto &term) { return AddValues(*term, keys); });
		}
		default:
			return false;
		}
	}

	bool AddValue(const Expression &key, const Expression &value, ScanKeys &keys) const {
		if (!value.IsScalar() || value.IsVolatile() || value.HasSubquery()) {
			return false;
		}
		if (auto column = ColumnOf(key); column.IsValid()) {
			auto &found = keys.columns[column.GetIndex()];
			found.type = key.return_type;
			found.values.push_back(value.Copy());
			return true;
		}
		if (key.GetExpressionClass() == ExpressionClass::BOUND_CAST && key.return_type.IsIntegral()) {
			return OnlyOperand(key)->return_type.IsIntegral() && AddValue(*OnlyOperand(key), value, keys);
		}
		auto stored = BelowCollation(key), given = BelowCollation(value);
		return stored && given && stored->return_type == given->return_type && AddValue(*stored, *given, keys);
	}

	// A citext or a numeric is compared by a collation, which its index applies too. Null for any other expression.
	const Expression *BelowCollation(const Expression &collated) const {
		for (auto value = OnlyOperand(collated); value; value = OnlyOperand(*value)) {
			auto &type = value->return_type;
			if (IsOpen(type) || (type.HasAlias() && type.GetAlias() == "citext")) {
				auto expected = value->Copy();
				return ExpressionBinder::PushCollation(context, expected, type) && expected->Equals(collated) ? value
				                                                                                              : nullptr;
			}
		}
		return nullptr;
	}

	bool IsImplied(const Expression &wanted, const ScanKeys &keys) const {
		if (wanted.GetExpressionType() == ExpressionType::CONJUNCTION_AND) {
			auto &parts = wanted.Cast<BoundConjunctionExpression>().children;
			return std::all_of(parts.begin(), parts.end(), [&](auto &part) { return IsImplied(*part, keys); });
		}
		if (wanted.GetExpressionType() == ExpressionType::OPERATOR_IS_NOT_NULL) {
			auto column = ColumnOf(*wanted.Cast<BoundOperatorExpression>().children[0]);
			if (column.IsValid() && keys.columns.count(column.GetIndex())) {
				return true;
			}
		}
		return std::any_of(conditions.begin(), conditions.end(), [&](auto &given) { return IsSame(*given, wanted); });
	}

	ClientContext &context;
	LogicalGet &get;
	const ScanBindData &scan;
	const idx_t first_derived;
	vector<Bound> conditions;
	// Null where an expression cannot be looked up.
	vector<Bound> derived;
};

// Whether dropping a row of this input drops exactly the operator's rows that were made of it.
bool PassesConditions(LogicalOperator &op, idx_t input) {
	if (op.type == Op::LOGICAL_COMPARISON_JOIN || op.type == Op::LOGICAL_ANY_JOIN ||
	    op.type == Op::LOGICAL_DELIM_JOIN) {
		auto type = op.Cast<LogicalJoin>().join_type;
		return type == JoinType::INNER || (input == 0 && (type == JoinType::LEFT || type == JoinType::SEMI ||
		                                                  type == JoinType::MARK || type == JoinType::SINGLE));
	}
	return op.type == Op::LOGICAL_FILTER || op.type == Op::LOGICAL_CROSS_PRODUCT;
}

// What a join with listed rows asks of its other input, as IN lists. DuckDB's own join filters end at 50 values.
vector<Bound> ListedKeys(ClientContext &context, LogicalOperator &op, idx_t input) {
	vector<Bound> lists;
	auto join = op.type == Op::LOGICAL_COMPARISON_JOIN ? &op.Cast<LogicalComparisonJoin>() : nullptr;
	if (!join || (join->join_type != JoinType::INNER && join->join_type != JoinType::SEMI)) {
		return lists;
	}
	for (auto &condition : join->conditions) {
		auto list = make_uniq<BoundOperatorExpression>(ExpressionType::COMPARE_IN, LogicalType::BOOLEAN);
		list->children = ListedValues(context, input == 0 ? *condition.right : *condition.left, *op.children[1 - input],
		                              LBX_INDEX_ROWS_MAX);
		if (condition.comparison == ExpressionType::COMPARE_EQUAL && !list->children.empty()) {
			list->children.insert(list->children.begin(), (input == 0 ? condition.left : condition.right)->Copy());
			lists.push_back(std::move(list));
		}
	}
	return lists;
}

// The conditions over the input of a projection that only passes columns on, as that above a row policy does.
vector<Bound> BelowProjection(LogicalProjection &projection, const vector<const Expression *> &above) {
	vector<Bound> conditions;
	auto &outputs = projection.expressions;
	if (!std::all_of(outputs.begin(), outputs.end(), [](auto &output) { return BindingOf(*output); })) {
		return conditions;
	}
	for (auto condition : above) {
		conditions.push_back(WithRow(*condition, projection.table_index, outputs));
	}
	return conditions;
}

using KeysVisitor = std::function<void(LogicalGet &, ScanKeys)>;

void VisitKeys(ClientContext &context, LogicalOperator &op, vector<const Expression *> above,
               const KeysVisitor &visit) {
	if (IndexedScanOf(op)) {
		return visit(op.Cast<LogicalGet>(), KeyFinder(context, op.Cast<LogicalGet>(), above).Find());
	}
	if (op.type == Op::LOGICAL_FILTER) {
		for (auto &condition : op.expressions) {
			if (!condition->HasSubquery()) {
				above.push_back(condition.get());
			}
		}
	}
	for (idx_t input = 0; input < op.children.size(); input++) {
		auto conditions = PassesConditions(op, input) ? above : decltype(above)();
		auto added = op.type == Op::LOGICAL_PROJECTION ? BelowProjection(op.Cast<LogicalProjection>(), above)
		                                               : ListedKeys(context, op, input);
		for (auto &condition : added) {
			conditions.push_back(condition.get());
		}
		VisitKeys(context, *op.children[input], std::move(conditions), visit);
	}
}

void ForEachKeyedScan(ClientContext &context, LogicalOperator &plan, const KeysVisitor &visit) {
	if (AnyOperator(plan, WantsKeys) && !IsReferenceMode(context)) {
		VisitKeys(context, plan, {}, visit);
	}
}

} // namespace

} // namespace lbx::optimizer

namespace lbx {
using namespace duckdb;

void AttachIndexKeys(ClientContext &context, LogicalOperator &plan) {
	optimizer::ForEachKeyedScan(context, plan, [](LogicalGet &get, ScanKeys keys) {
		auto &attached = get.bind_data->Cast<ScanBindData>().keys;
		if (!attached) {
			attached = make_shared_ptr<ScanKeys>();
		}
		attached->columns.merge(keys.columns);
	});
}

std::set<idx_t> ScansByUniqueKey(ClientContext &context, LogicalOperator &plan) {
	std::set<idx_t> scans;
	optimizer::ForEachKeyedScan(context, plan, [&](LogicalGet &get, ScanKeys keys) {
		vector<uint32_t> columns;
		for (auto &entry : keys.columns) {
			columns.push_back(entry.first);
		}
		auto &table = *get.bind_data->Cast<ScanBindData>().entry->relation.live;
		if (table.has_unique(table.Context(), columns.data(), columns.size())) {
			scans.insert(get.table_index);
		}
	});
	return scans;
}

Bound BindIndexedExpression(ClientContext &context, const string &sql, TableCatalogEntry &table, idx_t table_index) {
	try {
		SelectNode node;
		node.select_list = Parser::ParseExpressionList(sql);
		node.from_table = make_uniq<EmptyTableRef>();
		Translate(node, true);
		auto binder = Binder::CreateBinder(context);
		binder->bind_context.AddGenericBinding(table_index, table.name, table.GetColumns().GetColumnNames(),
		                                       table.GetColumns().GetColumnTypes());
		auto indexed = ExpressionBinder(*binder, context).Bind(node.select_list[0]);
		return indexed->HasSubquery() ? nullptr : std::move(indexed);
	} catch (const Exception &) {
		return nullptr;
	}
}

void FoldConstants(ClientContext &context, Bound &expression) {
	if (Value value; expression->IsFoldable() && ExpressionExecutor::TryEvaluateScalar(context, *expression, value)) {
		expression = make_uniq<BoundConstantExpression>(value);
	}
	ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { FoldConstants(context, child); });
}

} // namespace lbx
