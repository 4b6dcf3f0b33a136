#include "slots.hpp"
#include "Plugins/AccelerationBasics/plan/digest.hpp"

#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/parser/expression/bound_expression.hpp"
#include "duckdb/parser/expression/list.hpp"
#include "duckdb/parser/parsed_data/create_scalar_function_info.hpp"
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
// In the name of a policy's slot, before its number.
constexpr const char *POLICY_SLOT = "policy value ";
constexpr const char *COMPUTED_SLOT = "computed ";

// These have no arguments. The last keeps the time of its binding, and the others ask the running transaction.
constexpr const char *CLOCK_FUNCTIONS[] = {"now",   "get_current_timestamp", "transaction_timestamp", "current_date",
                                           "today", "current_localtimestamp"};

thread_local Slots *being_planned = nullptr;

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

Bound BindClock(ClientContext &context, const string &function) {
	struct Restore {
		Slots *const slots = std::exchange(being_planned, nullptr);
		~Restore() { being_planned = slots; }
	} restore;
	Parsed call = make_uniq<FunctionExpression>(SYSTEM_CATALOG, DEFAULT_SCHEMA, function, vector<Parsed>());
	auto binder = Binder::CreateBinder(context);
	return ConstantBinder(*binder, context, "a slot").Bind(call);
}

// DuckDB does not tell this callback which function it binds.
template <idx_t INDEX>
Bound BindClockSlot(FunctionBindExpressionInput &input) {
	return being_planned ? being_planned->ClockSlot(input.context, CLOCK_FUNCTIONS[INDEX]) : nullptr;
}

template <idx_t... INDEXES>
void InstallClockSlots(ClientContext &context, std::index_sequence<INDEXES...>) {
	for (auto [name, callback] : {std::pair(CLOCK_FUNCTIONS[INDEXES], &BindClockSlot<INDEXES>)...}) {
		const string function_name = name;
		EntryLookupInfo lookup(CatalogType::SCALAR_FUNCTION_ENTRY, function_name);
		auto entry = Catalog::GetEntry(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, lookup, OnEntryNotFound::RETURN_NULL);
		if (entry && entry->type == CatalogType::SCALAR_FUNCTION_ENTRY) {
			for (auto &function : entry->Cast<ScalarFunctionCatalogEntry>().functions.functions) {
				function.SetBindExpressionCallback(callback);
			}
		}
	}
}

Bound BindPolicySlot(FunctionBindExpressionInput &input) {
	if (!being_planned) {
		throw BinderException("lbx_policy_value has no value outside of a generic plan");
	}
	return being_planned->PolicySlot(
		ExpressionExecutor::EvaluateScalar(input.context, *input.children[0]).GetValue<uint32_t>());
}

bool IsPolicySlot(const Expression &part) {
	return part.GetExpressionClass() == ExpressionClass::BOUND_PARAMETER &&
	       StringUtil::StartsWith(part.Cast<BoundParameterExpression>().identifier, POLICY_SLOT);
}

// A literal and a text mean the same beside these: the text is cast to a number or a uuid, as the literal is.
bool TakesTextAsLiteral(const LogicalType &type) {
	return !type.HasAlias() && (type.id() == LogicalTypeId::VARCHAR || type.id() == LogicalTypeId::UUID ||
	                            type.id() == LogicalTypeId::BOOLEAN || type.IsIntegral());
}

// The innermost conditions that have a policy's slot must read no column of another type.
bool MeetsOtherType(const Expression &expression) {
	auto has_slot = [](const Expression &part) { return AnyPart(part, IsPolicySlot); };
	auto is_inner_condition = [&](const Expression &part) {
		return &part != &expression && part.return_type == LogicalType::BOOLEAN && has_slot(part);
	};
	if (!AnyPart(expression, is_inner_condition)) {
		return has_slot(expression) && AnyPart(expression, [](const Expression &part) {
				   return ColumnOf(part) && !TakesTextAsLiteral(part.return_type);
			   });
	}
	bool meets = false;
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &part) { meets |= MeetsOtherType(part); });
	return meets;
}

void UnwrapSlots(Bound &expression) {
	ExpressionIterator::EnumerateChildren(*expression, UnwrapSlots);
	if (expression->GetExpressionType() == ExpressionType::OPERATOR_COALESCE) {
		if (auto &operands = expression->Cast<BoundOperatorExpression>().children; operands.size() == 1) {
			expression = Bound(std::move(operands[0]));
		}
	}
}

void EachSlot(LogicalOperator &plan, const std::function<void(BoundParameterExpression &)> &visit) {
	EachExpression(plan, [&](Bound &expression) {
		ExpressionIterator::VisitExpressionMutable<BoundParameterExpression>(
			expression, [&](BoundParameterExpression &slot, Bound &) { visit(slot); });
	});
}

bool IsComparison(const ParsedExpression &expression) {
	auto kind = expression.GetExpressionClass();
	if (kind == ExpressionClass::FUNCTION) {
		auto &name = expression.Cast<FunctionExpression>().function_name;
		return StringUtil::Contains(name, "~~") || StringUtil::Contains(name, "like_escape");
	}
	return kind == ExpressionClass::COMPARISON || kind == ExpressionClass::BETWEEN ||
	       expression.GetExpressionType() == ExpressionType::COMPARE_IN ||
	       expression.GetExpressionType() == ExpressionType::COMPARE_NOT_IN;
}

void CollectUncompared(Parsed &expression, std::set<string> &names) {
	auto inside = [&](Parsed &child) { CollectUncompared(child, names); };
	auto kind = expression->GetExpressionClass();
	if (kind == ExpressionClass::PARAMETER) {
		names.insert(expression->Cast<ParameterExpression>().identifier);
	} else if (kind == ExpressionClass::SUBQUERY) {
		if (auto &subquery = expression->Cast<SubqueryExpression>(); subquery.subquery_type != SubqueryType::ANY) {
			ParsedExpressionIterator::EnumerateQueryNodeChildren(*subquery.subquery->node, inside);
		}
	} else if (!IsComparison(*expression)) {
		ParsedExpressionIterator::EnumerateChildren(*expression, inside);
	}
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

Slots::Planning::Planning(Slots &slots, const RunValues &values) {
	being_planned = &slots;
	slots.first_values = &values;
}

Slots::Planning::~Planning() {
	std::exchange(being_planned, nullptr)->first_values = nullptr;
}

Slots *Slots::BeingPlanned() {
	return being_planned;
}

Bound Slots::SlotFor(const string &name, const Data &slot) {
	return SlotExpression(name, named[name] = slot, {});
}

std::set<string> Slots::UncomparedParameters(QueryNode &query, const ParameterValues &values) {
	std::set<string> found, names;
	ParsedExpressionIterator::EnumerateQueryNodeChildren(query, [&](Parsed &own) { CollectUncompared(own, found); });
	std::copy_if(found.begin(), found.end(), std::inserter(names, names.end()),
	             [&](auto &name) { return !values.at(name).GetValue().type().IsTemporal(); });
	return names;
}

void Slots::TypeParameters(QueryNode &query, const std::set<string> &pinned) {
	pinned_names = &pinned;
	std::map<string, idx_t> uses;
	ParameterVisitor type = [&](Parsed &place, const string &name) {
		auto &value = first_values->parameters.at(name).GetValue();
		if (value.IsNull() || value.type() == LogicalType::BOOLEAN || pinned.count(name)) {
			Replace(place, make_uniq<ConstantExpression>(constants[name] = value));
		} else if (value.type().id() == LogicalTypeId::VARCHAR) {
			// Fit checks it even if a settled test for NULL was its only use.
			typed.emplace(name, EmptySlot(value.type()));
			// A text stays DuckDB's own parameter, since it takes the type of its use as a literal does. DuckDB
			// finds that only for a parameter with one use.
			if (auto earlier = uses[name]++) {
				place->Cast<ParameterExpression>().identifier = name + REPEAT_MARK + std::to_string(earlier);
			}
		} else {
			auto &slot = named[name] = typed.emplace(name, EmptySlot(value.type())).first->second;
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

Bound Slots::ClockSlot(ClientContext &context, const string &function) {
	auto &[call, slot] = clocks[function];
	if (!slot) {
		call = BindClock(context, function);
		slot = EmptySlot(call->return_type);
		call = function == "current_localtimestamp" ? nullptr : std::move(call);
	}
	return SlotFor(function + "()", slot);
}

Bound Slots::PolicySlot(idx_t index) {
	auto &slot = policy_slots.emplace(index, EmptySlot(LogicalType::VARCHAR)).first->second;
	return SlotFor(POLICY_SLOT + std::to_string(index), slot);
}

Bound Slots::PartSlot(const string &name) {
	auto &value = first_values->parameters.at(name).GetValue();
	if (pinned_names->count(name)) {
		return make_uniq<BoundConstantExpression>(constants[name] = value);
	}
	return SlotFor(name, typed.emplace(name, EmptySlot(value.type())).first->second);
}

lbx_state Slots::ClockState() const {
	lbx_state state = 0;
	for (auto &[function, clock] : clocks) {
		state |= clock.slot->return_type.id() == LogicalTypeId::DATE ? LBX_STATE_MINUTE : LBX_STATE_CLOCK;
	}
	return state;
}

void Slots::NoteTexts(const bound_parameter_map_t &parameters) {
	for (auto &[name, data] : parameters) {
		texts.emplace_back(name.substr(0, name.find(REPEAT_MARK)), named[name] = data);
	}
}

void Slots::Pin(const Expression &expression) const {
	ValuesWanted wanted;
	std::function<void(const Expression &)> collect = [&](const Expression &input) {
		ExpressionIterator::VisitExpression<BoundParameterExpression>(input, [&](auto &slot) {
			if (auto &name = slot.identifier; StringUtil::StartsWith(name, COMPUTED_SLOT)) {
				collect(*derived[std::stoul(name.substr(strlen(COMPUTED_SLOT)))].input);
			} else {
				wanted.names.insert(name.substr(0, name.find(REPEAT_MARK)));
			}
		});
	};
	collect(expression);
	throw wanted;
}

void Slots::Reveal(ClientContext &context, LogicalOperator &plan) {
	EachSlot(plan, [&](BoundParameterExpression &slot) { slot.parameter_data = named.at(slot.identifier); });
	auto reads_before = ClockReadsOfThread();
	Fill(context, *first_values);
	clock_reads += ClockReadsOfThread() - reads_before;
}

void Slots::Hide() {
	for (auto &[name, slot] : named) {
		slot->SetValue(Value(slot->return_type));
	}
}

string Slots::ValuesKey() const {
	DigestWriter key;
	for (auto &[name, slot] : unwrapped) {
		key.Add(name).Add(slot->GetValue());
	}
	return unwrapped.empty() ? "" : key.Finish()->Text();
}

bool Slots::ComparesPolicyValueWithOtherType(LogicalOperator &plan) {
	bool compares = false;
	EachOperator(plan, [&](LogicalOperator &op) {
		// A join holds the two sides of its conditions apart.
		for (auto &condition : ConditionsOf(op)) {
			compares |= MeetsOtherType(*condition);
		}
	});
	EachExpression(plan, [&](Bound &expression) { compares |= MeetsOtherType(*expression); });
	return compares;
}

bool Slots::IsComputedFromSlots(const Expression &expression) {
	auto differs_by_row = [](const Expression &part) {
		switch (part.GetExpressionClass()) {
		case ExpressionClass::BOUND_FUNCTION:
			return part.IsVolatile();
		case ExpressionClass::BOUND_PARAMETER:
		case ExpressionClass::BOUND_CONSTANT:
		case ExpressionClass::BOUND_CAST:
		case ExpressionClass::BOUND_OPERATOR:
		case ExpressionClass::BOUND_COMPARISON:
		case ExpressionClass::BOUND_BETWEEN:
		case ExpressionClass::BOUND_CONJUNCTION:
		case ExpressionClass::BOUND_CASE:
			return false;
		default:
			return true;
		}
	};
	return expression.HasParameter() && !AnyPart(expression, differs_by_row);
}

void Slots::Fold(Bound &expression) {
	if (SlotOf(*expression)) {
		return;
	} else if (!IsComputedFromSlots(*expression)) {
		return ExpressionIterator::EnumerateChildren(*expression, [&](Bound &part) { Fold(part); });
	}
	auto type = expression->return_type;
	expression = Derive(std::move(expression), type);
}

Bound Slots::Derive(Bound input, const LogicalType &type, Conversion convert) {
	auto alias = input->GetAlias();
	UnwrapSlots(input);
	// Equal expressions stay equal, as the keys of a GROUP BY and their uses must.
	auto is_same = [&](const Derived &known) { return !convert && !known.convert && known.input->Equals(*input); };
	idx_t index = std::find_if(derived.begin(), derived.end(), is_same) - derived.begin();
	if (index == derived.size()) {
		derived.push_back({std::move(input), std::move(convert), EmptySlot(type)});
	}
	auto slot = SlotFor(COMPUTED_SLOT + std::to_string(index), derived[index].slot);
	slot->SetAlias(std::move(alias));
	return slot;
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

void Slots::Unwrap(LogicalOperator &plan) {
	EachExpression(plan, UnwrapSlots);
	EachSlot(plan, [&](BoundParameterExpression &slot) { unwrapped[slot.identifier] = slot.parameter_data; });
}

bool Slots::Fit(const ParameterValues &values) const {
	auto is_same = [&](auto &constant) {
		auto &value = values.at(constant.first).GetValue();
		// Values may be equal and still differ, as 0 and -0, or 1 day and 24 hours.
		return DigestWriter().Add(value).Finish() == DigestWriter().Add(constant.second).Finish();
	};
	auto has_type = [&](auto &slot) {
		auto &value = values.at(slot.first).GetValue();
		return !value.IsNull() && value.type() == slot.second->return_type;
	};
	return std::all_of(constants.begin(), constants.end(), is_same) &&
	       std::all_of(texts.begin(), texts.end(), has_type) && std::all_of(typed.begin(), typed.end(), has_type);
}

void Slots::Fill(ClientContext &context, const RunValues &run) const {
	auto &[values, policy_values] = run;
	auto set = [](BoundParameterData &slot, Value value) {
		// The binder changes a slot's type in the place of a cast, unless the slot is wrapped.
		if (value.type() != slot.return_type) {
			throw InvalidInputException("a slot of the generic plan has another type than its value");
		}
		slot.SetValue(std::move(value));
	};
	for (auto &[name, slot] : typed) {
		set(*slot, values.at(name).GetValue());
	}
	for (auto &[name, slot] : texts) {
		set(*slot, values.at(name).GetValue());
	}
	for (auto &[index, slot] : policy_slots) {
		set(*slot, Value(policy_values.at(index)));
	}
	for (auto &[function, clock] : clocks) {
		auto fresh = clock.call ? nullptr : BindClock(context, function);
		set(*clock.slot, ExpressionExecutor::EvaluateScalar(context, clock.call ? *clock.call : *fresh));
	}
	for (auto &[input, convert, slot] : derived) {
		auto value = ExpressionExecutor::EvaluateScalar(context, *input, true);
		set(*slot, convert ? convert(context, value) : std::move(value));
	}
}

void InstallSlotFunctions(ClientContext &context) {
	InstallClockSlots(context, std::make_index_sequence<std::size(CLOCK_FUNCTIONS)>());
	ScalarFunction policy_value("lbx_policy_value", {LogicalType::INTEGER}, LogicalType::VARCHAR, nullptr);
	policy_value.SetBindExpressionCallback(BindPolicySlot);
	CreateScalarFunctionInfo info(std::move(policy_value));
	info.on_conflict = OnCreateConflict::IGNORE_ON_CONFLICT;
	Catalog::GetSystemCatalog(context).CreateFunction(context, info);
}

} // namespace lbx
