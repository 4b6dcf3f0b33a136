// OVER () gathers its input with one collection for each branch of a UNION or an outer join. If the first has no rows,
// its empty chunk becomes a task that the window's threads do not wait for, and now and then the statement fails.
#include "guards.hpp"

#include "duckdb/execution/operator/aggregate/physical_window.hpp"
#include "duckdb/execution/physical_plan_generator.hpp"

namespace lbx::optimizer {

namespace {

// Leaves out the branches without rows.
class GuardedWindow final : public PhysicalWindow {
public:
	using PhysicalWindow::PhysicalWindow;

	unique_ptr<LocalSinkState> GetLocalSinkState(ExecutionContext &context) const override {
		return make_uniq<Branch>(PhysicalWindow::GetLocalSinkState(context));
	}

	SinkResultType Sink(ExecutionContext &context, DataChunk &chunk, OperatorSinkInput &input) const override {
		auto &branch = input.local_state.Cast<Branch>();
		branch.has_rows |= chunk.size() > 0;
		OperatorSinkInput own{input.global_state, *branch.own, input.interrupt_state};
		return PhysicalWindow::Sink(context, chunk, own);
	}

	SinkCombineResultType Combine(ExecutionContext &context, OperatorSinkCombineInput &input) const override {
		auto &branch = input.local_state.Cast<Branch>();
		OperatorSinkCombineInput own{input.global_state, *branch.own, input.interrupt_state};
		return branch.has_rows ? PhysicalWindow::Combine(context, own) : SinkCombineResultType::FINISHED;
	}

private:
	struct Branch final : LocalSinkState {
		explicit Branch(unique_ptr<LocalSinkState> own) : own(std::move(own)) {}

		const unique_ptr<LocalSinkState> own;
		bool has_rows = false;
	};
};

// One logical window becomes a chain of physical ones, with a projection on top.
PhysicalOperator &GuardChain(PhysicalPlanGenerator &planner, PhysicalOperator &op) {
	if (op.type == PhysicalOperatorType::PROJECTION || op.type == PhysicalOperatorType::WINDOW) {
		op.children[0] = GuardChain(planner, op.children[0]);
	}
	if (typeid(op) != typeid(PhysicalWindow) || !op.Cast<PhysicalWindow>().is_order_dependent) {
		return op;
	}
	auto &calls = op.Cast<PhysicalWindow>().select_list;
	auto &guarded = planner.Make<GuardedWindow>(op.types, std::move(calls), op.estimated_cardinality);
	guarded.children.push_back(op.children[0]);
	return guarded;
}

struct LogicalGuardedWindow final : LogicalExtensionOperator {
	explicit LogicalGuardedWindow(Plan window) {
		has_estimated_cardinality = window->has_estimated_cardinality;
		estimated_cardinality = window->estimated_cardinality;
		types = window->types;
		children.push_back(std::move(window));
	}

	vector<ColumnBinding> GetColumnBindings() override { return children[0]->GetColumnBindings(); }
	void ResolveTypes() override { types = children[0]->types; }
	PhysicalOperator &CreatePlan(ClientContext &, PhysicalPlanGenerator &planner) override {
		return GuardChain(planner, planner.CreatePlan(*children[0]));
	}
};

void GuardUnsortedWindows(Plan &plan) {
	for (auto &child : plan->children) {
		GuardUnsortedWindows(child);
	}
	auto is_unsorted = [](const unique_ptr<Expression> &call) {
		auto &window = call->Cast<BoundWindowExpression>();
		return window.partitions.empty() && window.orders.empty();
	};
	if (plan->type == Op::LOGICAL_WINDOW &&
	    std::any_of(plan->expressions.begin(), plan->expressions.end(), is_unsorted)) {
		plan = make_uniq<LogicalGuardedWindow>(std::move(plan));
	}
}

} // namespace

void GuardWindowSinks(Optimization &run, RuleBody *) {
	GuardUnsortedWindows(run.plan);
}

} // namespace lbx::optimizer
