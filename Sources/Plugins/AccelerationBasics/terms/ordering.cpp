#include "ordering.hpp"

namespace lbx {
using namespace duckdb;

unique_ptr<Ordering> Ordering::Copy() const {
	auto copy = make_uniq<Ordering>();
	std::tie(copy->rank_max, copy->picks_one) = std::tie(rank_max, picks_one);
	for (auto &order : orders) {
		copy->orders.push_back(order.Copy());
	}
	for (auto &own : outputs) {
		copy->outputs.push_back(
			{own.kind, own.type, own.value ? own.value->Copy() : nullptr, own.end, own.offset, own.otherwise});
	}
	return copy;
}

void Ordering::EachExpression(const std::function<void(Bound &)> &visit) {
	for (auto &order : orders) {
		visit(order.expression);
	}
	for (auto &output : outputs) {
		if (output.value) {
			visit(output.value);
		}
	}
}

bool Ordering::HasWholeFirstKey() const {
	auto &type = orders[0].expression->return_type;
	return KindOf(type) == LBX_VALUE_REAL || (KindOf(type) == LBX_VALUE_INTEGER && EqualsByBytes(type));
}

string Ordering::Signature(const ExpressionSettings &settings) const {
	auto text = " first " + std::to_string(rank_max) + (picks_one ? " one" : "");
	for (auto &order : orders) {
		text += " by " + lbx::Signature(*order.expression, settings) + order.GetOrderModifier();
	}
	for (auto &output : outputs) {
		text += StringUtil::Format(" gives %d %d %lld ", int(output.kind), int(output.end), output.offset) +
		        lbx::Signature(BoundConstantExpression(output.otherwise), settings) +
		        (output.value ? lbx::Signature(*output.value, settings) : "");
	}
	return text;
}

} // namespace lbx
