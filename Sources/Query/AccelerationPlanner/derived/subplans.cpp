// What a subplan's operators say of its rows, and where it stands while DuckDB optimizes and runs the plan.
//
// For the optimizer the collectors are the input of the source, as a table function may have one. Afterwards they
// become a WITH item around it that nothing reads: DuckDB finishes that first, and runs the source on all threads.
#include "../aggregates/aggregate.hpp"
#include "../joins/join_tree.hpp"
#include "calendars.hpp"

#include "duckdb/common/serializer/deserializer.hpp"
#include "duckdb/common/serializer/serializer.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

LogicalOperator *DefinitionOf(PlanKnowledge &search, LogicalOperator &op) {
	auto item =
		op.type == Op::LOGICAL_CTE_REF ? search.items.find(op.Cast<LogicalCTERef>().cte_index) : search.items.end();
	return item == search.items.end() ? nullptr : item->second->children[0].get();
}

bool ContainsAll(const vector<ColumnBinding> &columns, const vector<ColumnBinding> &key) {
	return std::all_of(key.begin(), key.end(),
	                   [&](auto &own) { return std::count(columns.begin(), columns.end(), own); });
}

// A subquery's outer values, or the rows of a recursive query's last round.
bool ReadsOuterRows(JoinSearch &search, LogicalOperator &op) {
	if (op.type == Op::LOGICAL_DELIM_GET || (op.type == Op::LOGICAL_CTE_REF && !DefinitionOf(search, op))) {
		return true;
	}
	// These supply the rows that their second input reads.
	bool supplies = op.type == Op::LOGICAL_DELIM_JOIN || op.type == Op::LOGICAL_RECURSIVE_CTE;
	return std::any_of(op.children.begin(), supplies ? op.children.begin() + 1 : op.children.end(),
	                   [&](auto &child) { return ReadsOuterRows(search, *child); });
}

void EachLookup(const Expression &expression, const std::function<void(const Lookup &)> &visit) {
	if (auto lookup = LookupOf(expression)) {
		visit(*lookup);
	}
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { EachLookup(child, visit); });
}

// Nothing if the aggregate does not read that relation at all.
std::optional<std::set<column_t>> ColumnsRead(const EpochAggregate &aggregate, idx_t number) {
	std::optional<std::set<column_t>> columns;
	auto add = [&](const Expression &expression) {
		(columns ? *columns : columns.emplace()).merge(ColumnsOf(expression));
	};
	aggregate.EachExpression([&](const Expression &expression) {
		if (aggregate.derived_input == number) {
			add(expression);
		}
		EachLookup(expression, [&](const Lookup &lookup) {
			if (lookup.dimension->derived == number) {
				lookup.dimension->Copy()->EachExpression([&](Bound &own) { add(*own); });
				if (lookup.column.IsValid()) {
					columns->insert(lookup.column.GetIndex());
				}
			}
		});
	});
	return columns;
}

// A derived relation's rows have no order, so the ORDER BY that DISTINCT ON needs would sort them for nothing.
void DropSort(LogicalPlan &plan) {
	if (plan->type == Op::LOGICAL_ORDER_BY && plan->Cast<LogicalOrder>().projection_map.empty()) {
		plan = std::move(plan->children[0]);
	} else if (plan->type == Op::LOGICAL_PROJECTION || plan->type == Op::LOGICAL_FILTER) {
		DropSort(plan->children[0]);
	}
}

// A cast between integers gives different values for different ones, or fails.
const Expression &WithoutIntegerCast(const Expression &value) {
	auto cast =
		value.GetExpressionClass() == ExpressionClass::BOUND_CAST ? &value.Cast<BoundCastExpression>() : nullptr;
	bool is_exact = cast && !cast->try_cast && value.return_type.IsIntegral() && cast->child->return_type.IsIntegral();
	return is_exact ? *cast->child : value;
}

bool IsUniqueGet(PlanKnowledge &search, LogicalGet &get, const vector<ColumnBinding> &columns) {
	if (ScanOf(get)) {
		auto &ids = get.GetColumnIds();
		return std::any_of(columns.begin(), columns.end(), [&](auto &column) {
			bool is_own = column.table_index == get.table_index && column.column_index < ids.size();
			return is_own && !ids[column.column_index].HasChildren() &&
			       IsProvenKey(search, get, ids[column.column_index].GetPrimaryIndex());
		});
	}
	if (get.function.name == "generate_series" || get.function.name == "range") {
		// Its input has the arguments of each series.
		return ContainsAll(columns, {{get.table_index, 0}}) &&
		       (get.children.empty() || IsUnique(search, *get.children[0], {}));
	}
	auto key = search.ordered.find(get.table_index);
	return key != search.ordered.end() && !key->second.empty() && ContainsAll(columns, key->second);
}

struct EstimateData final : TableFunctionData {
	explicit EstimateData(idx_t rows) : rows(rows) {}
	unique_ptr<FunctionData> Copy() const override { return make_uniq<EstimateData>(rows); }
	bool Equals(const FunctionData &other) const override { return rows == other.Cast<EstimateData>().rows; }

	const idx_t rows;
};

} // namespace

void PlanKnowledge::NoteItems(LogicalOperator &plan) {
	items.clear();
	item_rows.clear();
	EachOperator(plan, [&](LogicalOperator &op) {
		if (op.type == Op::LOGICAL_MATERIALIZED_CTE) {
			items[op.Cast<LogicalCTE>().table_index] = &op;
		}
	});
}

idx_t RowsAtMost(PlanKnowledge &search, LogicalOperator &plan) {
	if (plan.type == Op::LOGICAL_GET) {
		auto &get = plan.Cast<LogicalGet>();
		auto rows = get.function.cardinality ? get.function.cardinality(search.context, get.bind_data.get()) : nullptr;
		if (rows && rows->has_estimated_cardinality) {
			return rows->estimated_cardinality;
		}
	}
	if (plan.type == Op::LOGICAL_CHUNK_GET) {
		return plan.Cast<LogicalColumnDataGet>().collection->Count();
	}
	if (auto definition = DefinitionOf(search, plan)) {
		// Items that each read the one before twice would take exponential time.
		auto known = search.item_rows.find(definition);
		return known != search.item_rows.end() ? known->second
		                                       : search.item_rows[definition] = RowsAtMost(search, *definition);
	}
	if (plan.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY && plan.Cast<LogicalAggregate>().groups.empty()) {
		return 1;
	}
	if (auto limit = plan.type == Op::LOGICAL_LIMIT ? LimitBelow(plan, {}).count : 0) {
		return limit;
	}
	idx_t rows = 1;
	for (idx_t i = plan.type == Op::LOGICAL_MATERIALIZED_CTE; i < plan.children.size(); i++) {
		rows = MaxValue(rows, RowsAtMost(search, *plan.children[i]));
	}
	return rows;
}

bool HoldsRows(JoinSearch &search, LogicalOperator &plan) {
	switch (plan.type) {
	case Op::LOGICAL_AGGREGATE_AND_GROUP_BY:
	case Op::LOGICAL_DISTINCT:
	case Op::LOGICAL_WINDOW:
		return true;
	case Op::LOGICAL_GET:
		return search.ordered.count(plan.Cast<LogicalGet>().table_index);
	case Op::LOGICAL_PROJECTION:
	case Op::LOGICAL_FILTER:
	case Op::LOGICAL_ORDER_BY:
	case Op::LOGICAL_LIMIT:
		return HoldsRows(search, *plan.children[0]);
	default:
		return DefinitionOf(search, plan);
	}
}

bool IsUnique(PlanKnowledge &search, LogicalOperator &plan, const vector<ColumnBinding> &columns) {
	vector<ColumnBinding> others;
	switch (plan.type) {
	case Op::LOGICAL_DUMMY_SCAN:
		return true;
	case Op::LOGICAL_EXPRESSION_GET:
		return plan.Cast<LogicalExpressionGet>().expressions.size() == 1 && IsUnique(search, *plan.children[0], {});
	case Op::LOGICAL_CROSS_PRODUCT:
		return IsUnique(search, *plan.children[0], columns) && IsUnique(search, *plan.children[1], columns);
	case Op::LOGICAL_LIMIT:
		return LimitBelow(plan, {}).count == 1 || IsUnique(search, *plan.children[0], columns);
	case Op::LOGICAL_FILTER:
	case Op::LOGICAL_ORDER_BY:
	case Op::LOGICAL_WINDOW:
		return IsUnique(search, *plan.children[0], columns);
	case Op::LOGICAL_PROJECTION:
		for (auto &column : columns) {
			bool is_own = column.table_index == plan.Cast<LogicalProjection>().table_index;
			if (auto passed = is_own ? ColumnOf(WithoutIntegerCast(*plan.expressions[column.column_index])) : nullptr) {
				others.push_back(passed->binding);
			}
		}
		return IsUnique(search, *plan.children[0], others);
	case Op::LOGICAL_AGGREGATE_AND_GROUP_BY: {
		auto &aggregate = plan.Cast<LogicalAggregate>();
		return aggregate.grouping_sets.size() <= 1 &&
		       ContainsAll(columns, plan.GenerateColumnBindings(aggregate.group_index, aggregate.groups.size()));
	}
	case Op::LOGICAL_DISTINCT:
		for (auto &target : plan.Cast<LogicalDistinct>().distinct_targets) {
			others.push_back(ColumnOf(*target) ? ColumnOf(*target)->binding : ColumnBinding());
		}
		return !others.empty() && ContainsAll(columns, others);
	case Op::LOGICAL_GET:
		return IsUniqueGet(search, plan.Cast<LogicalGet>(), columns);
	default:
		auto definition = DefinitionOf(search, plan);
		for (auto &column : definition ? columns : vector<ColumnBinding>()) {
			if (column.table_index == plan.Cast<LogicalCTERef>().table_index) {
				others.push_back(definition->GetColumnBindings()[column.column_index]);
			}
		}
		return definition && IsUnique(search, *definition, others);
	}
}

std::optional<DerivedInput> Derive(JoinSearch &search, LogicalPlan &plan) {
	if (!search.may_derive || ReadsOuterRows(search, *plan)) {
		return {};
	}
	plan->ResolveOperatorTypes();
	auto rows = RowsAtMost(search, *plan);
	return DerivedInput{search.derived_count++, &plan,
	                    Snapshot::Estimated(plan->types, vector<idx_t>(plan->types.size(), rows), rows)};
}

Path FindDerivedPath(JoinSearch &search, LogicalPlan &plan) {
	Path best;
	for (idx_t side = 0; side < plan->children.size(); side++) {
		bool passes = PassesRows(*plan, side) && !FillsWithNulls(*plan, side);
		auto path = passes ? FindDerivedPath(search, plan->children[side]) : Path();
		if (!path.empty() && (best.empty() || RowsAtMost(search, **path[0]) > RowsAtMost(search, **best[0]))) {
			best = std::move(path);
		}
	}
	if (!best.empty() || (HoldsRows(search, *plan) && RowsAtMost(search, *plan) >= search.options.derived_rows_min)) {
		best.push_back(&plan);
	}
	return best;
}

bool ReadsDerived(const Expression &expression) {
	bool reads =
		IsOfCalendar(expression) || (LookupOf(expression) && LookupOf(expression)->dimension->derived.IsValid());
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { reads |= ReadsDerived(child); });
	return reads;
}

void DerivedInputs::Take(const DerivedInput &input, bool is_whole) {
	taken.push_back({input.number, std::move(*input.plan), is_whole});
}

void DerivedInputs::Attach(JoinSearch &search, EpochAggregate &aggregate, LogicalOperator &source) {
	auto &binder = search.optimizer.binder;
	vector<LogicalPlan> inputs;
	for (auto &[number, plan, is_whole] : taken) {
		auto wanted = is_whole ? std::set<column_t>() : ColumnsRead(aggregate, number);
		for (column_t column = 0; is_whole && column < plan->GetColumnBindings().size(); column++) {
			wanted->insert(column);
		}
		if (wanted) {
			aggregate.derived.push_back(number);
			DropSort(plan);
			inputs.push_back(MakeCollector(binder, number, std::move(plan), *wanted));
		} else {
			search.removed.push_back(std::move(plan));
		}
	}
	if (inputs.empty()) {
		return;
	}
	auto estimate = make_uniq<LogicalGet>(binder.GenerateTableIndex(), EstimateFunction(),
	                                      make_uniq<EstimateData>(aggregate.estimated_rows),
	                                      vector<LogicalType>{LogicalType::BIGINT}, vector<string>{"rows"});
	estimate->AddColumnId(0);
	inputs.push_back(std::move(estimate));
	source.AddChild(
		make_uniq<LogicalSetOperation>(binder.GenerateTableIndex(), 1, std::move(inputs), Op::LOGICAL_UNION, true));
}

// It has no rows. The optimizer expects as many from a table function as its input has, so this claims the source's.
TableFunction EstimateFunction() {
	TableFunction function("lbx_estimate", {}, [](ClientContext &, TableFunctionInput &, DataChunk &) {});
	function.bind = [](auto &, auto &, auto &, auto &) -> unique_ptr<FunctionData> {
		throw BinderException("lbx_estimate is part of plans and cannot be called");
	};
	function.cardinality = [](ClientContext &, const FunctionData *data) {
		return make_uniq<NodeStatistics>(data->Cast<EstimateData>().rows);
	};
	function.serialize = [](Serializer &serializer, const optional_ptr<FunctionData> data, const TableFunction &) {
		serializer.WriteProperty(100, "rows", data->Cast<EstimateData>().rows);
	};
	function.deserialize = [](Deserializer &deserializer, TableFunction &) -> unique_ptr<FunctionData> {
		return make_uniq<EstimateData>(deserializer.ReadProperty<idx_t>(100, "rows"));
	};
	return function;
}

void RunDerivedInputsFirst(Binder &binder, LogicalPlan &plan) {
	for (auto &child : plan->children) {
		RunDerivedInputsFirst(binder, child);
	}
	if (!IsSource(*plan) || plan->children.empty()) {
		return;
	}
	auto inputs = std::move(plan->children[0]);
	plan->children.clear();
	plan->Cast<LogicalGet>().function.global_initialization = TableFunctionInitialization::INITIALIZE_ON_EXECUTE;
	// The collectors one by one, where the optimizer has left them as they were.
	vector<LogicalPlan> parts = IsUnionAll(*inputs) ? std::move(inputs->children) : vector<LogicalPlan>();
	if (parts.empty()) {
		parts.push_back(std::move(inputs));
	}
	auto rows = plan->EstimateCardinality(binder.context);
	for (auto &part : parts) {
		if (part->type != Op::LOGICAL_GET) {
			plan = make_uniq<LogicalMaterializedCTE>("derived", binder.GenerateTableIndex(), 1, std::move(part),
			                                         std::move(plan), CTEMaterialize::CTE_MATERIALIZE_ALWAYS);
			plan->SetEstimatedCardinality(rows);
		}
	}
}

} // namespace lbx
