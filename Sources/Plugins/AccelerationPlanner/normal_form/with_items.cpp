// A WITH item hides its rows from its readers' filters and aggregates. So it takes the place of its only reader, and is
// copied for several if it is constants, or a scan with filters, and no two of them read the same costly expression.
// An item that says MATERIALIZED does so only below an aggregate, a sort or a window, and still guards its expressions.
//
//   WITH span AS (SELECT DATE '2026-01-01' AS first) SELECT (SELECT count(*) FROM orders, span WHERE day >= first), …
//   SELECT (SELECT count(*) FROM orders, (SELECT DATE '2026-01-01' AS first) span WHERE day >= first), …
#include "Plugins/AccelerationBasics/terms/ordering.hpp"
#include "rules.hpp"

#include "duckdb/optimizer/cte_inlining.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;
using Plan = unique_ptr<LogicalOperator>;

constexpr idx_t ITEM_READERS_MAX = 16, ITEM_OPERATORS_MAX = 32;

bool IsPlainItem(LogicalOperator &definition) {
	auto op = &definition;
	for (idx_t i = 0; i < ITEM_OPERATORS_MAX && (op->type == Op::LOGICAL_PROJECTION || op->type == Op::LOGICAL_FILTER);
	     i++) {
		op = op->children[0].get();
	}
	return op->type == Op::LOGICAL_DUMMY_SCAN || (ScanOf(*op) && ScanOf(*op)->IsAccelerated());
}

// Adds the columns that take a costly expression. A filter is not costly: the kernels keep its rows for all readers.
void FindCostly(LogicalOperator &op, column_binding_set_t &costly) {
	if (!op.children.empty()) {
		FindCostly(*op.children[0], costly);
	}
	for (idx_t i = 0; op.type == Op::LOGICAL_PROJECTION && i < op.expressions.size(); i++) {
		bool is_costly = !IsCheap(*op.expressions[i]);
		EachColumn(*op.expressions[i], [&](auto &column) { is_costly |= costly.count(column.binding) > 0; });
		if (is_costly) {
			costly.emplace(op.Cast<LogicalProjection>().table_index, i);
		}
	}
}

// Whether several readers read the same costly column.
bool RepeatsCostly(LogicalMaterializedCTE &item, const vector<Plan *> &readers) {
	column_binding_set_t costly, read;
	FindCostly(*item.children[0], costly);
	EachOperator(*item.children[1],
	             [&](LogicalOperator &op) { EachColumnRead(op, [&](auto &column) { read.insert(column.binding); }); });
	auto columns = item.children[0]->GetColumnBindings();
	for (idx_t i = 0; i < columns.size(); i++) {
		auto reads = [&](Plan *reader) { return read.count(ColumnBinding((*reader)->GetTableIndex()[0], i)) > 0; };
		if (costly.count(columns[i]) && std::count_if(readers.begin(), readers.end(), reads) > 1) {
			return true;
		}
	}
	return false;
}

// Adds the columns that are computed above a filter, by an expression that can fail. Returns whether there is a filter.
bool FindGuarded(LogicalOperator &op, column_binding_set_t &guarded) {
	if (op.children.empty()) {
		return false;
	}
	bool is_filtered = FindGuarded(*op.children[0], guarded);
	for (idx_t i = 0; is_filtered && op.type == Op::LOGICAL_PROJECTION && i < op.expressions.size(); i++) {
		bool may_fail = MayFail(*op.expressions[i], Trust::DECLARATIONS);
		EachColumn(*op.expressions[i], [&](auto &column) { may_fail |= guarded.count(column.binding) > 0; });
		if (may_fail) {
			guarded.emplace(op.Cast<LogicalProjection>().table_index, i);
		}
	}
	return is_filtered || op.type == Op::LOGICAL_FILTER;
}

// A reader's filter would take such an expression down beside the filter that guards it. But DuckDB moves no condition
// that can fail through a projection.
vector<Bound> GuardedColumns(ClientContext &context, LogicalOperator &item) {
	column_binding_set_t guarded;
	FindGuarded(item, guarded);
	auto columns = ColumnsOfPlan(item);
	for (auto &column : columns) {
		if (guarded.count(ColumnOf(*column)->binding)) {
			column = OwnCall(context, "lbx_fallible", Arguments(std::move(column)));
		}
	}
	return columns;
}

// `tables` maps the table indexes of the original to those of the copy.
Plan CopyItem(Binder &binder, LogicalOperator &op, std::map<idx_t, idx_t> &tables) {
	Plan copy;
	if (op.type == Op::LOGICAL_GET) {
		copy = CopyScan(binder, op.Cast<LogicalGet>());
	} else if (op.type == Op::LOGICAL_DUMMY_SCAN) {
		copy = make_uniq<LogicalDummyScan>(binder.GenerateTableIndex());
	} else {
		auto input = CopyItem(binder, *op.children[0], tables);
		copy = op.type == Op::LOGICAL_FILTER
		           ? Plan(make_uniq<LogicalFilter>())
		           : make_uniq<LogicalProjection>(binder.GenerateTableIndex(), vector<Bound>());
		copy->AddChild(std::move(input));
	}
	for (auto &expression : op.expressions) {
		ReplaceColumns(copy->expressions.emplace_back(expression->Copy()), [&](auto &column) {
			auto own = column.Copy();
			own->template Cast<BoundColumnRefExpression>().binding.table_index = tables.at(column.binding.table_index);
			return own;
		});
	}
	if (op.type != Op::LOGICAL_FILTER) {
		tables[op.GetTableIndex()[0]] = copy->GetTableIndex()[0];
	}
	return copy;
}

bool ComputesDecimals(LogicalOperator &item) {
	auto computes = [](const Bound &expression) { return ComputesDecimal(*expression); };
	return std::any_of(item.expressions.begin(), item.expressions.end(), computes) ||
	       (!item.children.empty() && ComputesDecimals(*item.children[0]));
}

// Adds the table indexes of the readers, and of their items, whose rows may be sent while more are read.
void FindStreamed(LogicalOperator &op, std::set<idx_t> &streamed) {
	if (op.type == Op::LOGICAL_CTE_REF) {
		streamed.insert({op.Cast<LogicalCTERef>().table_index, op.Cast<LogicalCTERef>().cte_index});
	} else if (op.type == Op::LOGICAL_MATERIALIZED_CTE) {
		FindStreamed(*op.children[1], streamed);
		if (streamed.count(op.Cast<LogicalCTE>().table_index)) {
			FindStreamed(*op.children[0], streamed);
		}
	} else if (op.type != Op::LOGICAL_AGGREGATE_AND_GROUP_BY && op.type != Op::LOGICAL_DISTINCT &&
	           op.type != Op::LOGICAL_ORDER_BY && op.type != Op::LOGICAL_WINDOW) {
		for (auto &child : op.children) {
			FindStreamed(*child, streamed);
		}
	}
}

// A recursion would run the item again in each round.
bool IsReadInRecursion(LogicalOperator &plan, idx_t item) {
	auto reads = [&](LogicalOperator &op) {
		return op.type == Op::LOGICAL_CTE_REF && op.Cast<LogicalCTERef>().cte_index == item;
	};
	return AnyOperator(
		plan, [&](LogicalOperator &op) { return op.type == Op::LOGICAL_RECURSIVE_CTE && AnyOperator(op, reads); });
}

// MATERIALIZED keeps a reader's filter from computing an expression for rows that the item drops, in whichever way.
void MoveFencedItem(RuleContext &context, Plan &definition, Plan &reader) {
	auto columns = ColumnsOfPlan(*definition);
	for (auto &column : columns) {
		if (!OriginOf(*definition, *column).scan) {
			column = OwnCall(context.context, "lbx_fallible", Arguments(std::move(column)));
		}
	}
	reader = make_uniq<LogicalProjection>(reader->GetTableIndex()[0], std::move(columns));
	reader->AddChild(std::move(definition));
	context.Applied();
}

// Returns whether the item has no reader left.
bool InlineItem(RuleContext &context, LogicalMaterializedCTE &item, const std::set<idx_t> &streamed) {
	auto &binder = context.binder;
	auto &definition = *item.children[0];
	vector<Plan *> readers;
	CollectReaders(item.children[1], item.table_index, readers);
	auto is_whole = [&](Plan *reader) {
		return (*reader)->GetColumnBindings().size() == definition.GetColumnBindings().size();
	};
	bool is_fenced = item.materialize == CTEMaterialize::CTE_MATERIALIZE_ALWAYS;
	if ((is_fenced && (streamed.count(item.table_index) || IsReadInRecursion(*item.children[1], item.table_index))) ||
	    readers.size() > ITEM_READERS_MAX || !std::all_of(readers.begin(), readers.end(), is_whole)) {
		return false;
	}
	if (!IsPlainItem(definition)) {
		// After unnesting, a correlated item reads the outer rows from an operator above it.
		bool moves = is_fenced && readers.size() == 1 && item.correlated_columns.empty();
		if (moves) {
			MoveFencedItem(context, item.children[0], *readers[0]);
		}
		return moves;
	}
	if (readers.size() > 1 && RepeatsCostly(item, readers)) {
		context.Decline(Obstacle::COSTLY_ITEM);
		return false;
	}
	bool must_stay = readers.size() > 1 && streamed.count(item.table_index) && ComputesDecimals(definition);
	for (auto reader : readers) {
		auto table = (*reader)->GetTableIndex()[0];
		if (must_stay && streamed.count(table)) {
			// Else DuckDB would read it in place for a last reader.
			item.materialize = CTEMaterialize::CTE_MATERIALIZE_ALWAYS;
			continue;
		}
		std::map<idx_t, idx_t> tables;
		auto copy = CopyItem(binder, definition, tables);
		*reader = make_uniq<LogicalProjection>(table, GuardedColumns(binder.context, *copy));
		(*reader)->AddChild(std::move(copy));
		context.Applied();
	}
	return !must_stay;
}

void InlineItems(RuleContext &context, Plan &plan, const std::set<idx_t> &streamed) {
	while (plan->type == Op::LOGICAL_MATERIALIZED_CTE &&
	       InlineItem(context, plan->Cast<LogicalMaterializedCTE>(), streamed)) {
		plan = std::move(plan->children[1]);
	}
	for (auto &child : plan->children) {
		InlineItems(context, child, streamed);
	}
}

void InlineSingleBelow(RuleContext &context, Plan &plan) {
	for (auto &child : plan->children) {
		InlineSingleBelow(context, child);
	}
	if (plan->type != Op::LOGICAL_MATERIALIZED_CTE) {
		return;
	}
	auto &item = plan->Cast<LogicalMaterializedCTE>();
	vector<Plan *> readers;
	CollectReaders(item.children[1], item.table_index, readers);
	if (readers.size() != 1 || item.materialize == CTEMaterialize::CTE_MATERIALIZE_ALWAYS ||
	    ReadsOuterColumns(*item.children[0]) || IsReadInRecursion(*item.children[1], item.table_index) ||
	    (*readers[0])->GetColumnBindings().size() != item.children[0]->GetColumnBindings().size()) {
		return;
	}
	auto rows = make_uniq<LogicalProjection>((*readers[0])->GetTableIndex()[0], ColumnsOfPlan(*item.children[0]));
	rows->AddChild(std::move(item.children[0]));
	*readers[0] = std::move(rows);
	plan = std::move(item.children[1]);
	context.Applied();
}

} // namespace

Plan CopyScan(Binder &binder, const LogicalGet &scan) {
	auto copy = make_uniq<LogicalGet>(binder.GenerateTableIndex(), scan.function, scan.bind_data->Copy(),
	                                  scan.returned_types, scan.names, scan.virtual_columns);
	copy->SetColumnIds(vector<ColumnIndex>(scan.GetColumnIds()));
	return std::move(copy);
}

void InlineSingleItems(RuleContext &context) {
	InlineSingleBelow(context, context.root);
}

void InlinePlainItems(RuleContext &context) {
	auto &plan = context.root;
	auto gains = [](LogicalOperator &op) {
		return op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY || op.type == Op::LOGICAL_WINDOW ||
		       op.type == Op::LOGICAL_DISTINCT;
	};
	if (!Contains(*plan, Op::LOGICAL_MATERIALIZED_CTE) || !AnyOperator(*plan, gains)) {
		return;
	}
	std::set<idx_t> streamed;
	FindStreamed(*plan, streamed);
	InlineItems(context, plan, streamed);
	// Those that say NOT MATERIALIZED.
	context.NoteItems(*plan);
	auto count = context.items.size();
	plan = CTEInlining(*context.optimizer).Optimize(std::move(plan));
	if (context.NoteItems(*plan); context.items.size() != count) {
		context.Changed();
	}
}

} // namespace lbx
