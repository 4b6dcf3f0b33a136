#include "slots.hpp"

#include "duckdb/parser/expression/bound_expression.hpp"
#include "duckdb/parser/expression/list.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/parser/query_node/select_node.hpp"
#include "duckdb/parser/tableref/emptytableref.hpp"
#include "duckdb/parser/tableref/table_function_ref.hpp"
#include "duckdb/planner/expression_binder/constant_binder.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Parsed = unique_ptr<ParsedExpression>;
using ParameterVisitor = std::function<void(Parsed &, const string &name)>;

// In the name of a text's further use, after that of its parameter.
constexpr char REPEAT_MARK = '#';

// DuckDB would not cast a bare parameter, but change its type. So the slot is the only operand of a COALESCE.
Bound SlotExpression(const string &name, shared_ptr<BoundParameterData> data, optional_idx position) {
	auto slot = make_uniq<BoundParameterExpression>(name);
	slot->return_type = data->return_type;
	slot->parameter_data = std::move(data);
	auto typed = make_uniq<BoundOperatorExpression>(ExpressionType::OPERATOR_COALESCE, slot->return_type);
	typed->children.push_back(std::move(slot));
	typed->SetQueryLocation(position);
	return std::move(typed);
}

// The binder takes it as it is, and may copy and compare it before that.
struct ParsedSlot final : BoundExpression {
	ParsedSlot(string name, shared_ptr<BoundParameterData> data, optional_idx position)
		: BoundExpression(SlotExpression(name, data, position)), name(std::move(name)), data(std::move(data)) {}

	Parsed Copy() const override {
		auto copy = make_uniq<ParsedSlot>(name, data, GetQueryLocation());
		copy->CopyProperties(*this);
		return std::move(copy);
	}
	bool Equals(const BaseExpression &other) const override {
		auto slot = dynamic_cast<const ParsedSlot *>(&other);
		return slot && slot->name == name;
	}
	bool HasParameter() const override { return true; }
	string ToString() const override { return "$" + name; }

	const string name;
	const shared_ptr<BoundParameterData> data;
};

shared_ptr<BoundParameterData> EmptySlot(const LogicalType &type) {
	return make_shared_ptr<BoundParameterData>(Value(type), type);
}

// Children come before their parents.
void EachPart(Parsed &expression, const std::function<void(Parsed &)> &visit) {
	auto inside = [&](Parsed &child) { EachPart(child, visit); };
	if (expression->GetExpressionClass() == ExpressionClass::SUBQUERY) {
		auto &query = *expression->Cast<SubqueryExpression>().subquery->node;
		ParsedExpressionIterator::EnumerateQueryNodeChildren(query, inside);
	}
	ParsedExpressionIterator::EnumerateChildren(*expression, inside);
	visit(expression);
}

void EachParameter(Parsed &expression, const ParameterVisitor &visit) {
	EachPart(expression, [&](Parsed &part) {
		if (part->GetExpressionClass() == ExpressionClass::PARAMETER) {
			visit(part, string(part->Cast<ParameterExpression>().identifier));
		}
	});
}

bool IsClockKeyword(const string &name) {
	static const case_insensitive_set_t words{"current_date", "current_timestamp", "localtimestamp"};
	return words.count(name);
}

// DuckDB parses the keywords as columns, whether or not they are quoted.
bool NamesClock(const ParsedExpression &part, const string &sql) {
	static const case_insensitive_set_t calls{"now", "transaction_timestamp", "current_date"};
	if (part.GetExpressionClass() == ExpressionClass::FUNCTION) {
		auto &call = part.Cast<FunctionExpression>();
		return call.children.empty() && calls.count(call.function_name);
	} else if (part.GetExpressionClass() != ExpressionClass::COLUMN_REF) {
		return false;
	}
	auto &names = part.Cast<ColumnRefExpression>().column_names;
	return names.size() == 1 && IsClockKeyword(names[0]) &&
	       !StringUtil::Contains(StringUtil::Lower(sql), '"' + StringUtil::Lower(names[0]) + '"');
}

Bound BindClock(ClientContext &context, const ParsedExpression &call) {
	auto copy = call.Copy();
	auto binder = Binder::CreateBinder(context);
	return ConstantBinder(*binder, context, "a slot").Bind(copy);
}

// These ask the running transaction for its time, whereas localtimestamp keeps that of its binding.
bool ReadsClockAsItRuns(const Expression &call) {
	static const unordered_set<string> names{"now", "transaction_timestamp", "get_current_timestamp", "current_date"};
	return names.count(FunctionName(call)) && call.Cast<BoundFunctionExpression>().children.empty();
}

void Replace(Parsed &place, Parsed replacement) {
	replacement->SetAlias(place->GetAlias());
	replacement->SetQueryLocation(place->GetQueryLocation());
	place = std::move(replacement);
}

// The parser leaves the names of types unbound.
bool IsTextType(const LogicalType &type) {
	auto name = StringUtil::Replace(StringUtil::Lower(type.ToString()), "\"", "");
	return name == "varchar" || name == "text";
}

// A slot is never NULL. `= ANY` and optional filters ask that, and would hide their keys.
void SettleNullTest(Parsed &part) {
	if (part->GetExpressionType() != ExpressionType::OPERATOR_IS_NULL) {
		return;
	}
	auto tested = part->Cast<OperatorExpression>().children[0].get();
	idx_t casts = 0;
	for (; tested->GetExpressionClass() == ExpressionClass::CAST && !tested->Cast<CastExpression>().try_cast; casts++) {
		tested = tested->Cast<CastExpression>().child.get();
	}
	// The first cast states its type. Another may fail, but `= ANY` repeats those of its list.
	auto slot = dynamic_cast<ParsedSlot *>(tested);
	auto &operand = *part->Cast<OperatorExpression>().children[0];
	bool is_text = tested->GetExpressionClass() == ExpressionClass::PARAMETER &&
	               (casts == 0 || (casts == 1 && IsTextType(operand.Cast<CastExpression>().cast_type)));
	if (is_text || (slot && !slot->data->return_type.HasAlias() &&
	                (casts <= 1 || slot->data->return_type.id() == LogicalTypeId::LIST))) {
		Replace(part, make_uniq<ConstantExpression>(Value::BOOLEAN(false)));
	}
}

// The binder computes the bounds of a series, unless one of them is a subquery.
void DeferSeries(TableRef &ref) {
	auto call = ref.type == TableReferenceType::TABLE_FUNCTION ? ref.Cast<TableFunctionRef>().function.get() : nullptr;
	if (!call || call->GetExpressionClass() != ExpressionClass::FUNCTION || call->HasSubquery() ||
	    call->Cast<FunctionExpression>().function_name != "generate_series" ||
	    call->Cast<FunctionExpression>().children.size() < 2) {
		return;
	}
	auto &first = call->Cast<FunctionExpression>().children[0];
	auto node = make_uniq<SelectNode>();
	node->select_list.push_back(std::move(first));
	node->from_table = make_uniq<EmptyTableRef>();
	auto subquery = make_uniq<SubqueryExpression>();
	subquery->subquery_type = SubqueryType::SCALAR;
	subquery->subquery = make_uniq<SelectStatement>();
	subquery->subquery->node = std::move(node);
	first = std::move(subquery);
}

} // namespace

void Slots::TypeParameters(QueryNode &query, const ParameterValues &values) {
	ParameterVisitor fix = [&](Parsed &place, const string &name) {
		Replace(place, make_uniq<ConstantExpression>(constants[name] = values.at(name).GetValue()));
	};
	// Only a known LIMIT spares the sort.
	for (auto &modifier : query.modifiers) {
		if (modifier->type == ResultModifierType::LIMIT_MODIFIER) {
			for (auto bound : {&modifier->Cast<LimitModifier>().limit, &modifier->Cast<LimitModifier>().offset}) {
				if (*bound) {
					EachParameter(*bound, fix);
				}
			}
		}
	}
	std::map<string, idx_t> uses;
	ParameterVisitor type = [&](Parsed &place, const string &name) {
		auto &value = values.at(name).GetValue();
		if (value.IsNull() || value.type() == LogicalType::BOOLEAN) {
			fix(place, name);
		} else if (value.type().id() == LogicalTypeId::VARCHAR) {
			// Fit checks it even if a settled test for NULL was its only use.
			typed.emplace(name, EmptySlot(value.type()));
			// A text stays DuckDB's own parameter, since it takes the type of its use as a literal does. DuckDB
			// finds that only for a parameter with one use.
			if (auto earlier = uses[name]++) {
				place->Cast<ParameterExpression>().identifier = name + REPEAT_MARK + std::to_string(earlier);
			}
		} else {
			auto &slot = typed.emplace(name, EmptySlot(value.type())).first->second;
			Replace(place, make_uniq<ParsedSlot>(name, slot, place->GetQueryLocation()));
		}
	};
	ParsedExpressionIterator::EnumerateQueryNodeChildren(
		query,
		[&](Parsed &own) {
			EachParameter(own, type);
			EachPart(own, SettleNullTest);
		},
		DeferSeries);
}

lbx_state Slots::ReplaceClock(ClientContext &context, QueryNode &query, const string &sql) {
	lbx_state read = 0;
	auto replace = [&](Parsed &part) {
		auto call = NamesClock(*part, sql) ? BindClock(context, *part) : nullptr;
		if (call && call->IsFoldable() && !call->IsConsistent()) {
			auto slot = EmptySlot(call->return_type);
			read |= call->return_type.id() == LogicalTypeId::DATE ? LBX_STATE_MINUTE : LBX_STATE_CLOCK;
			clocks.push_back({part->Copy(), ReadsClockAsItRuns(*call) ? std::move(call) : nullptr, slot});
			Replace(part, make_uniq<ParsedSlot>(part->ToString(), slot, part->GetQueryLocation()));
		}
	};
	ParsedExpressionIterator::EnumerateQueryNodeChildren(query, [&](Parsed &own) { EachPart(own, replace); });
	return read;
}

void Slots::TakeRepeats(bound_parameter_map_t &parameters) {
	for (auto &[name, data] : std::exchange(parameters, {})) {
		if (auto mark = name.find(REPEAT_MARK); mark != string::npos) {
			repeats.emplace_back(name.substr(0, mark), data);
		} else {
			parameters[name] = data;
		}
	}
}

bool Slots::ShadowsClock(LogicalOperator &op) {
	auto names = op.type == LogicalOperatorType::LOGICAL_GET ? op.Cast<LogicalGet>().names : vector<string>();
	for (auto &expression : op.expressions) {
		names.push_back(expression->GetAlias());
	}
	return std::any_of(names.begin(), names.end(), IsClockKeyword);
}

bool Slots::ShowsParameterName(LogicalOperator &plan) {
	auto has_name = [](const string &text) {
		auto starts_name = [](char one, char next) { return one == '$' && StringUtil::CharacterIsDigit(next); };
		return std::adjacent_find(text.begin(), text.end(), starts_name) != text.end();
	};
	auto shows_name = [&](const Expression &part) {
		auto constant = ConstantOf(part);
		return (part.return_type.IsNested() && has_name(part.return_type.ToString())) ||
		       (constant && has_name(constant->ToString()));
	};
	bool found = false;
	EachExpression(plan, [&](Bound &expression) { found = found || AnyPart(*expression, shows_name); });
	return found;
}

void Slots::Unwrap(Bound &expression) {
	ExpressionIterator::EnumerateChildren(*expression, [](Bound &child) { Unwrap(child); });
	if (expression->GetExpressionType() == ExpressionType::OPERATOR_COALESCE) {
		if (auto &operands = expression->Cast<BoundOperatorExpression>().children; operands.size() == 1) {
			expression = Bound(std::move(operands[0]));
		}
	}
}

bool Slots::Fit(const bound_parameter_map_t &parameters, const ParameterValues &values) const {
	auto is_same = [&](auto &constant) {
		auto &value = values.at(constant.first).GetValue();
		return value.type() == constant.second.type() && Value::NotDistinctFrom(value, constant.second);
	};
	auto has_type = [&](auto &slot) {
		auto &value = values.at(slot.first).GetValue();
		return !value.IsNull() && value.type() == slot.second->return_type;
	};
	auto kept_type = [](auto &clock) { return clock.slot->GetValue().type() == clock.slot->return_type; };
	return std::all_of(constants.begin(), constants.end(), is_same) &&
	       std::all_of(parameters.begin(), parameters.end(), has_type) &&
	       std::all_of(repeats.begin(), repeats.end(), has_type) && std::all_of(typed.begin(), typed.end(), has_type) &&
	       std::all_of(clocks.begin(), clocks.end(), kept_type);
}

void Slots::Fill(ClientContext &context, const ParameterValues &values) const {
	for (auto &[name, slot] : typed) {
		slot->SetValue(values.at(name).GetValue());
	}
	for (auto &[name, slot] : repeats) {
		slot->SetValue(values.at(name).GetValue());
	}
	for (auto &[call, bound, slot] : clocks) {
		auto fresh = bound ? nullptr : BindClock(context, *call);
		slot->SetValue(ExpressionExecutor::EvaluateScalar(context, bound ? *bound : *fresh));
	}
}

} // namespace lbx
