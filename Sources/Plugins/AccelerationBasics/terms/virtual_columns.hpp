// Cuts an expression into those that the kernels evaluate once for each distinct input (ScanKernels/Virtual). What
// later statements will ask for again becomes an operand of its own, and gets a signature so that it is kept:
//
//   attrs ->> 'tenant' = 't7'       =>   a = 't7'       with a: attrs ->> 'tenant', for each distinct attrs, kept
//   amount * lookup(rate, day)      =>   amount * r     with r: lookup(rate, day), for each day, kept
//   f(lookup(born, id)) > 18        =>   f(b) > 18      for each distinct b
//
// An operand is evaluated for every row that its expression is. So what stands behind a condition is cut out only if it
// cannot fail.
#pragma once
#include "kernel_plan.hpp"

namespace lbx {

class VirtualColumns {
public:
	enum class Use { FILTER, KEY, MEASURE, OPERAND };

	VirtualColumns(ClientContext &context, const EpochAggregate &aggregate, KernelPlan &plan);

	// The column's number in the request.
	uint32_t Slot(column_t column);
	// The expression's number in the request. Equal expressions share one.
	uint32_t Add(const Expression &expression, Use use, lbx_value_kind kind);
	// A filter of the request. Its one value is the text of its signature, if its results may be kept.
	lbx_kernel_filter AddFilter(const Expression &condition);
	// Whether one memo serves both conditions as well as two would.
	bool ShareMemo(const Expression &a, const Expression &b);

private:
	struct Cut;
	void CutOperands(Bound &expression, Cut &cut, bool is_guarded);
	bool IsOperand(const Expression &part, const Cut &cut);
	void ShareSummand(KernelPlan::Computed &computed);
	unique_ptr<TimeFunction> TimeFunctionOf(const Expression &expression) const;
	bool HasFewValues(const std::set<column_t> &columns);
	bool ReadsText(const std::set<column_t> &columns) const;

	ClientContext &context;
	const EpochAggregate &aggregate;
	const shared_ptr<Snapshot> dataset;
	KernelPlan &plan;
	std::map<string, uint32_t> by_signature;
};

} // namespace lbx
