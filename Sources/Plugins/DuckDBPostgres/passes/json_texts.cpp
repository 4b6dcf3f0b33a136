// A cast to jsonb sorts the keys of each document and writes it anew. Containment needs neither:
//
//   attrs::jsonb @> '{"a": 1}'   =>   lbx_json_contains(attrs, '{"a": 1}')
#include "../functions/binding.hpp"
#include "../functions/json/json.hpp"
#include "passes.hpp"

#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"

namespace lbx {

using namespace duckdb;

namespace {

struct JsonTexts final : LogicalOperatorVisitor {
	explicit JsonTexts(ClientContext &context) : context(context) {}

	void VisitExpression(Bound *place) override {
		VisitExpressionChildren(**place);
		bool is_reversed = IsCallOf(**place, "<@");
		if (!is_reversed && !IsCallOf(**place, "@>")) {
			return;
		}
		auto &sides = (*place)->Cast<BoundFunctionExpression>().children;
		auto &document = sides[is_reversed], &wanted = sides[!is_reversed];
		if (document->GetExpressionClass() != ExpressionClass::BOUND_CAST || document->IsFoldable() ||
		    document->return_type != JsonbType() || wanted->return_type != JsonbType()) {
			return;
		}
		auto &cast = document->Cast<BoundCastExpression>();
		if (!cast.try_cast && (cast.child->return_type == TEXT || cast.child->return_type.IsJSONType())) {
			auto text = CastTo(context, std::move(cast.child), TEXT);
			*place = OwnCall(context, "lbx_json_contains", Arguments(std::move(text), std::move(wanted)));
		}
	}

	ClientContext &context;
};

} // namespace

void SearchJsonTexts(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	JsonTexts(input.context).VisitOperator(*plan);
}

} // namespace lbx
