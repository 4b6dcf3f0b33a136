#include "nested_terms.hpp"
#include "Plugins/AccelerationBasics/plan/term_paths.hpp"
#include "Plugins/AccelerationBasics/terms/splitter.hpp"

#include "duckdb/function/aggregate/distributive_function_utils.hpp"
#include "duckdb/function/function_binder.hpp"

namespace lbx {
using namespace duckdb;

void ReadPathsOfSentTerms(ClientContext &context, EpochAggregate &aggregate) {
	auto rows = aggregate.Dataset();
	bool has_changed = false;
	for (auto &term : aggregate.terms) {
		optional_idx table;
		EachColumn(*term.expression, [&](auto &column) { table = column.binding.table_index; });
		// Only the sender knows a lookup's signature.
		if (!table.IsValid() || HasLookup(*term.expression) ||
		    !read_term_paths(context, *rows, table.GetIndex(), term.expression)) {
			continue;
		}
		NameColumns(term.expression, rows->names);
		if (term.role != LBX_STATISTIC && term.role != LBX_BITMAP) {
			term.signature = aggregate.MakeTerm(term.role, term.expression->Copy()).signature;
		}
		has_changed = true;
	}
	if (has_changed) {
		for (auto &term : aggregate.terms) {
			term.columns.clear();
		}
		TermSplitter(context, aggregate, 0, 0).NoteInputs();
	}
}

void AddStoredTerms(ClientContext &context, EpochAggregate &aggregate, StoredTerms terms) {
	vector<Bound> changed;
	for (auto &[role, expression] : terms) {
		bool has_changed = read_term_paths(context, *aggregate.Dataset(), 0, expression);
		aggregate.is_declaration |= has_changed;
		if (has_changed && role == LBX_KEY) {
			changed.push_back(std::move(expression));
		} else if (has_changed && (role == LBX_MIN || role == LBX_MAX) &&
		           expression->return_type.id() == LogicalTypeId::VARCHAR) {
			// A text with few values is a key instead.
			auto function = role == LBX_MIN ? MinFunction::GetFunction() : MaxFunction::GetFunction();
			changed.push_back(
				FunctionBinder(context).BindAggregateFunction(function, Arguments(std::move(expression))));
		} else {
			aggregate.Add(role, std::move(expression));
		}
	}
	if (!aggregate.is_declaration) {
		return;
	}
	TermSplitter splitter(context, aggregate, 0, 1);
	if (!aggregate.time_column.IsValid()) {
		splitter.AddFilters({}, changed);
	}
	for (auto &expression : changed) {
		splitter.Split(expression);
	}
	splitter.NoteInputs();
}

} // namespace lbx
