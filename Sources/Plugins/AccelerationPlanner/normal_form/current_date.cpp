// The date becomes a literal before a subquery gets its key, so a view that follows the clock has one key for a day:
//
//   SELECT meter, sum(units) FROM lines WHERE read_at >= current_date - 30 GROUP BY 1
//   SELECT meter, sum(units) FROM lines WHERE read_at >= DATE '2026-04-01' - 30 GROUP BY 1
//
// The statement's volatility stays as it was, so each execution binds it again, with its transaction's time and its
// session's zone. A bare now() would give each execution another key, and is left to be lifted as a filter.
#include "rules.hpp"

namespace lbx {

void FoldCurrentDate(RuleContext &context) {
	auto &facts = *context.state.facts;
	if (!facts.depends_on || !(facts.reads_datasets || facts.aggregates_tables)) {
		return;
	}
	EachExpression(*context.root, [&](Bound &expression) {
		if (FoldCalendar(context.context, expression)) {
			context.Applied();
		}
	});
}

} // namespace lbx
