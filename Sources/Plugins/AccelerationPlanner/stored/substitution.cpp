// A stored subquery takes the place of one with its key if freshness.cpp allows that, and if it has
// every column that is read, and has applied no condition that the statement lacks. The others stand above it:
//
//   SELECT … FROM (SELECT * FROM stored WHERE lbx_policy(customer = 7)) WHERE day >= $1
//
// As over a dataset, a projection keeps the statement's conditions off the rows that a policy hides.
#include "../normal_form/rules.hpp"
#include "stored.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// Scans that are joined by a key of one side, with nothing costly computed from them.
bool HasOnlyLookups(const Liveness &liveness, LogicalOperator &plan) {
	return !AnyOperator(plan, [&](LogicalOperator &op) {
		if (op.type != Op::LOGICAL_COMPARISON_JOIN) {
			bool passes = op.type == Op::LOGICAL_PROJECTION || op.type == Op::LOGICAL_FILTER;
			return !ScanOf(op) && (!passes || (op.type == Op::LOGICAL_PROJECTION && CountCostly(liveness, op) > 0));
		}
		auto &conditions = op.Cast<LogicalComparisonJoin>().conditions;
		return std::none_of(conditions.begin(), conditions.end(), [&](const JoinCondition &own) {
			return own.comparison == ExpressionType::COMPARE_EQUAL &&
			       (OriginOf(op, *own.left).LooksUnique() || OriginOf(op, *own.right).LooksUnique());
		});
	});
}

// The kernels do such joins in passing, so a copy of all their rows saves little and costs much.
double WorthStoring(RuleContext &context, LogicalOperator &plan) {
	constexpr double CHEAP_COPY_ROWS = 250'000, WORTH_MIN = 1.0 / 8;
	return HasOnlyLookups(*context.liveness, plan)
	           ? std::clamp(CHEAP_COPY_ROWS / MaxValue<idx_t>(RowsAtMost(context, plan), 1), WORTH_MIN, 1.0)
	           : 1;
}

optional_idx RollupGroupsOf(const Liveness &liveness, LogicalOperator &plan) {
	if (plan.type == Op::LOGICAL_PROJECTION || plan.type == Op::LOGICAL_FILTER || plan.type == Op::LOGICAL_DISTINCT) {
		return RollupGroupsOf(liveness, *plan.children[0]);
	}
	bool fits = plan.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY && HasOnlyLookups(liveness, *plan.children[0]);
	return fits ? plan.Cast<LogicalAggregate>().group_index : optional_idx();
}

class Substitution {
public:
	Substitution(RuleContext &context, LogicalPlan &place, Description &description)
		: context(context), place(place), description(description), outputs(ColumnsOfPlan(*place)) {
		for (idx_t i = 0; i < outputs.size(); i++) {
			// A constant of the select list needs no column, and may be another one in each statement.
			if (place->type == Op::LOGICAL_PROJECTION && place->expressions[i]->IsScalar()) {
				outputs[i] = place->expressions[i]->Copy();
			} else if (!context.liveness->IsRead(*place, ColumnOf(*outputs[i])->binding)) {
				outputs[i] = make_uniq<BoundConstantExpression>(Value(outputs[i]->return_type));
			}
		}
	}

	// Nothing if a column that is read cannot be stored.
	std::optional<SubqueryFacts> Facts() {
		SubqueryFacts facts{*description.key};
		for (auto &output : outputs) {
			auto digest = ColumnOf(*output) ? description.OfColumn(ColumnOf(*output)->binding) : std::nullopt;
			if (ColumnOf(*output) && !digest) {
				return {};
			}
			if (digest) {
				facts.columns.push_back(*digest);
			}
		}
		for (auto &condition : description.conditions) {
			auto column = ComparedColumn(*condition.expression);
			bool may_stay = condition.digest && !condition.is_policy;
			bool is_of_time = column && TicksPerDay(column->return_type) > 0;
			facts.conditions.push_back({{condition.digest.value_or(Digest()), may_stay, column != nullptr, is_of_time},
			                            {condition.columns.begin(), condition.columns.end()}});
		}
		AddTimesComparedAbove(facts);
		for (auto scan : description.inputs) {
			facts.inputs.emplace_back(scan->Known()->dataset.id, scan->name);
		}
		return facts;
	}

	bool Fits(const StoredSubquery &stored, const SubqueryFacts &facts) const {
		auto &source = stored.source;
		auto has = [&](const Digest &column) {
			return std::count(source.columns.begin(), source.columns.end(), column) > 0;
		};
		auto missing = source.conditions;
		bool has_columns = std::all_of(facts.columns.begin(), facts.columns.end(), has);
		for (auto &condition : description.conditions) {
			if (IsApplied(condition, source)) {
				missing.erase(*condition.digest);
			} else {
				has_columns &= std::all_of(condition.columns.begin(), condition.columns.end(), has);
			}
		}
		return has_columns && missing.empty();
	}

	// The facts of a statement that asks for nothing but the columns of its policies. Nothing if those are stored.
	std::optional<SubqueryFacts> MissingPolicyColumns(const StoredSubquery &stored, const SubqueryFacts &whole) const {
		SubqueryFacts facts{*description.key};
		auto &known = stored.source.columns;
		for (auto &condition : description.conditions) {
			std::copy_if(
				condition.columns.begin(), condition.columns.end(), std::back_inserter(facts.columns),
				[&](auto &column) { return condition.is_policy && !std::count(known.begin(), known.end(), column); });
		}
		facts.only_adds_columns = true;
		facts.inputs = whole.inputs;
		return facts.columns.empty() ? std::nullopt : std::optional(facts);
	}

	// Returns what has left the plan.
	LogicalPlan Replace(const StoredSubquery &stored) {
		auto &binder = context.binder;
		auto &conditions = description.conditions;
		bool has_policy = description.HasPolicy();
		LogicalPlan plan = Scan(stored, has_policy);
		auto &scan = plan->Cast<LogicalGet>();
		auto policies = make_uniq<LogicalFilter>(), others = make_uniq<LogicalFilter>();
		auto table = has_policy ? binder.GenerateTableIndex() : scan.table_index;
		for (auto &condition : conditions) {
			if (!IsApplied(condition, stored.source)) {
				auto copy = condition.expression->Copy();
				ReadStored(copy, stored.source, scan, condition.is_policy ? scan.table_index : table);
				(condition.is_policy ? policies : others)->expressions.push_back(std::move(copy));
			}
		}
		for (auto &output : outputs) {
			ReadStored(output, stored.source, scan, table);
		}
		if (scan.GetColumnIds().empty()) {
			scan.AddColumnId(0);
		}
		if (has_policy) {
			auto barrier = make_uniq<LogicalProjection>(table, ColumnsOfPlan(scan));
			PutAbove(plan, std::move(policies));
			PutAbove(plan, std::move(barrier));
		}
		if (!others->expressions.empty()) {
			PutAbove(plan, std::move(others));
		}
		PutAbove(plan, make_uniq<LogicalProjection>(binder.GenerateTableIndex(), std::move(outputs)));
		RenameColumns(*context.root, place->GetColumnBindings(), plan->GetColumnBindings(), place.get());
		return std::exchange(place, std::move(plan));
	}

private:
	// These conditions stay where they are, and only say by which column the rows should be sorted.
	void AddTimesComparedAbove(SubqueryFacts &facts) {
		auto tables = OutputTables(*place);
		AnyOperator(*context.root, [&](LogicalOperator &op) {
			for (idx_t i = 0; op.type == Op::LOGICAL_FILTER && &op != place.get() && i < op.expressions.size(); i++) {
				auto column = ComparedColumn(*op.expressions[i]);
				bool is_own = column && TicksPerDay(column->return_type) > 0 &&
				              tables.count(column->binding.table_index) &&
				              context.liveness->IsRead(*place, column->binding);
				if (auto digest = is_own ? description.OfColumn(column->binding) : std::nullopt) {
					facts.conditions.push_back({{Digest(), false, true, true}, {*digest}});
				}
			}
			return false;
		});
	}

	static bool IsApplied(const LiftedCondition &condition, const ExtractedRows &source) {
		return !condition.is_policy && condition.digest && source.conditions.count(*condition.digest);
	}

	unique_ptr<LogicalGet> Scan(const StoredSubquery &stored, bool has_policy) const {
		auto &catalog = description.inputs[0]->entry->catalog.Cast<RelationCatalog>();
		auto &entry = RelationTransaction::Get(context.context, catalog).Unlisted(catalog, stored.rows, has_policy);
		unique_ptr<FunctionData> data;
		auto function = entry.GetScanFunction(context.context, data);
		return make_uniq<LogicalGet>(context.binder.GenerateTableIndex(), std::move(function), std::move(data),
		                             stored.rows->types, stored.rows->names, entry.GetVirtualColumns());
	}

	// Adds the columns to the scan. `table` passes them on in the same order.
	void ReadStored(Bound &expression, const ExtractedRows &source, LogicalGet &scan, idx_t table) {
		ReplaceColumns(expression, [&](auto &column) {
			auto digest = *description.OfColumn(column.binding);
			ColumnIndex id(std::find(source.columns.begin(), source.columns.end(), digest) - source.columns.begin());
			auto &ids = scan.GetMutableColumnIds();
			idx_t index = std::find(ids.begin(), ids.end(), id) - ids.begin();
			if (index == ids.size()) {
				ids.push_back(id);
			}
			return make_uniq<BoundColumnRefExpression>(column.GetAlias(), column.return_type,
			                                           ColumnBinding(table, index));
		});
	}

	RuleContext &context;
	LogicalPlan &place;
	Description &description;
	// Over the place's own columns.
	vector<Bound> outputs;
};

// A policy's own subqueries, and the rows that it has yet to filter.
bool IsBelowPolicy(LogicalOperator &root, LogicalOperator &place) {
	return AnyOperator(root, [&](LogicalOperator &op) {
		auto is_policy = [](const Bound &condition) { return IsCallOf(*condition, POLICY_MARKER); };
		return op.type == Op::LOGICAL_FILTER && std::any_of(op.expressions.begin(), op.expressions.end(), is_policy) &&
		       AnyOperator(*op.children[0], [&](LogicalOperator &below) { return &below == &place; });
	});
}

} // namespace

bool StoredSet::HasChangingLiteral(const Description &description) const {
	constexpr idx_t PLACES_MAX = 4096;
	// Today's date is another literal tomorrow, and still worth a copy.
	constexpr std::chrono::hours REMEMBERED(1);
	auto now = std::chrono::steady_clock::now();
	std::lock_guard<std::mutex> guard(lock);
	if (literals.size() > PLACES_MAX) {
		literals.clear();
	}
	bool changes = false;
	for (auto &literal : description.literals) {
		auto &known = literals[literal.place];
		auto is_replaced = [&](auto &own) { return own.first == literal.condition || now - own.second > REMEMBERED; };
		known.erase(std::remove_if(known.begin(), known.end(), is_replaced), known.end());
		known.emplace_front(literal.condition, now);
		known.resize(MinValue<idx_t>(known.size(), literal.values_max + 1));
		changes |= known.size() > literal.values_max;
	}
	return changes;
}

void DiscountMergedSubqueries(QueryFacts &facts, idx_t groups) {
	if (!facts.subqueries) {
		return;
	}
	auto subqueries = *facts.subqueries;
	for (auto &own : subqueries) {
		own.share = own.groups == groups ? 0 : own.share;
	}
	facts.subqueries = make_shared_ptr<const vector<SubqueryFacts>>(std::move(subqueries));
}

void UseStoredSubqueries(RuleContext &context, const StoredSet &set) {
	auto &facts = *context.state.facts;
	auto changes = set.changes->load();
	vector<StoredChoice> choices;
	vector<SubqueryFacts> found;
	vector<LogicalPlan *> places;
	// By the index of each candidate: its own in `found`, or that of the nearest one around it.
	vector<int32_t> indexes;
	vector<LogicalPlan> removed;
	auto obstacle = Obstacle::NONE;
	bool has_served = false;
	EachCandidate(context, [&](LogicalPlan &place, Description &description, int32_t parent, bool may_build) {
		Substitution substitution(context, place, description);
		auto own = IsBelowPolicy(*context.root, *place) ? std::nullopt : substitution.Facts();
		auto around = parent < 0 ? -1 : indexes[parent];
		auto stored = own ? set.Find(own->key) : nullptr;
		bool fits = stored && substitution.Fits(*stored, *own);
		if (own) {
			choices.emplace_back(context.context, description, stored, fits);
			own->fits = fits;
		}
		bool is_served = own && choices.back().use != StoredChoice::Use::NONE;
		has_served |= is_served;
		// The state of stored rows depends on those that a policy hides.
		if (own && facts.is_restricted) {
			obstacle = MaxValue(obstacle, may_build ? Obstacle::NOT_STORED_YET : Obstacle::NOT_TAUGHT);
		} else if (stored) {
			obstacle = fits ? Obstacle::STORED_OUTDATED : Obstacle::STORED_MISFIT;
		}
		if (!is_served && !may_build) {
			own = stored ? substitution.MissingPolicyColumns(*stored, *own) : std::nullopt;
		} else if (own && !is_served && set.HasChangingLiteral(description)) {
			std::tie(own, obstacle) = std::tuple(std::nullopt, Obstacle::CHANGING_ID);
		}
		bool is_noted = own.has_value();
		indexes.push_back(is_noted ? found.size() : around);
		if (!is_noted) {
			return true;
		}
		own->parent = around;
		if (is_served) {
			own->is_served = true;
			removed.push_back(substitution.Replace(*stored));
			context.FindLiveness();
			context.Applied();
		}
		places.push_back(&place);
		return !found.emplace_back(std::move(*own)).is_served;
	});
	if (obstacle != Obstacle::NONE && !has_served) {
		context.Decline(obstacle);
	}
	facts.stored_choices = make_shared_ptr<const vector<StoredChoice>>(std::move(choices));
	if (found.empty()) {
		return;
	}
	auto all = WorkOf(context, *context.liveness, *context.root) + 1;
	for (idx_t i = 0; i < found.size(); i++) {
		// The place of one that is served may have left the plan.
		if (!found[i].is_served) {
			found[i].share = WorthStoring(context, **places[i]) * WorkOf(context, *context.liveness, **places[i]) / all;
			found[i].groups = RollupGroupsOf(*context.liveness, **places[i]);
		}
	}
	facts.subqueries = make_shared_ptr<const vector<SubqueryFacts>>(std::move(found));
	if (auto &dependencies = context.state.looked_up) {
		std::tie(dependencies->watched, dependencies->watched_value) = std::tuple(set.changes, changes);
	}
}

} // namespace lbx
