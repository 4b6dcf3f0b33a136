// hstore: texts by keys. A value is its canonical text, "a"=>"1", "b"=>NULL, with keys in the order that jsonb has; while it is worked on, a flat JSON object.
#include "hstore.hpp"
#include "../binding.hpp"
#include "../rows.hpp"

namespace lbx {

using namespace duckdb;

namespace {

Json NoPairs() {
	Json pairs;
	pairs.kind = Json::OBJECT;
	return pairs;
}

class HstoreReader {
public:
	explicit HstoreReader(std::string_view text) : text(text) {}

	// Of a key that is there twice, the first counts.
	Json Read() {
		vector<std::pair<string, Json>> given;
		while (SkipBlanks()) {
			auto key = Word('=').first;
			if (!SkipBlanks() || text.compare(at, 2, "=>") != 0) {
				Refuse();
			}
			at += 2;
			auto [value, is_quoted] = Word(',');
			given.emplace_back(std::move(key), !is_quoted && StringUtil::CIEquals(value, "null") ? Json() : Json::String(std::move(value)));
			if (SkipBlanks() && text[at++] != ',') {
				Refuse();
			}
		}
		auto pairs = NoPairs();
		for (auto pair = given.rbegin(); pair != given.rend(); pair++) {
			pairs.keys.push_back(std::move(pair->first));
			pairs.items.push_back(std::move(pair->second));
		}
		pairs.Canonicalise();
		return pairs;
	}

private:
	[[noreturn]] void Refuse() const {
		Fail(failures::INVALID_VALUE, "42601", "syntax error in hstore: \"" + string(text) + "\"\nWrite pairs as key=>value, with commas between them.");
	}

	bool SkipBlanks() {
		at = std::min(text.find_first_not_of(" \t\n\r\f", at), text.size());
		return at < text.size();
	}

	// In quotes, or up to a blank or `end`; and whether it was in quotes.
	std::pair<string, bool> Word(char end) {
		if (!SkipBlanks() || (text[at] == '=' && end == '=')) {
			Refuse();
		}
		bool is_quoted = text[at] == '"';
		string word;
		for (at += is_quoted; at < text.size() && (is_quoted ? text[at] != '"' : text[at] != end && !std::isspace(static_cast<unsigned char>(text[at]))); at++) {
			at += text[at] == '\\' && at + 1 < text.size();
			word += text[at];
		}
		if (is_quoted && at++ == text.size()) {
			Refuse();
		}
		return {word, is_quoted};
	}

	std::string_view text;
	idx_t at = 0;
};

string HstoreText(const Json &pairs) {
	auto quoted = [](const string &word) { return "\"" + StringUtil::Replace(StringUtil::Replace(word, "\\", "\\\\"), "\"", "\\\"") + "\""; };
	string text;
	for (idx_t i = 0; i < pairs.keys.size(); i++) {
		text += (i ? ", " : "") + quoted(pairs.keys[i]) + "=>" + (pairs.items[i].kind == Json::NONE ? "NULL" : quoted(pairs.items[i].text));
	}
	return text;
}

Json PairsOf(const Row &row, idx_t column) {
	return ReadHstore(row.Text(column));
}

string JoinedPairs(const Row &row) {
	auto pairs = PairsOf(row, 0);
	auto more = PairsOf(row, 1);
	for (idx_t i = 0; i < more.keys.size(); i++) {
		pairs.Put(more.keys[i], more.items[i]);
	}
	return HstoreText(pairs);
}

// The pairs for which `keeps` holds.
template <class F>
string Kept(const Json &pairs, F keeps) {
	auto kept = NoPairs();
	for (idx_t i = 0; i < pairs.keys.size(); i++) {
		if (keeps(pairs.keys[i], pairs.items[i])) {
			kept.Put(pairs.keys[i], pairs.items[i]);
		}
	}
	return HstoreText(kept);
}

// A JSON object of texts and nulls: what the macros that make an hstore have built.
string OfObject(const Row &row) {
	auto pairs = Json::Parse(row.Text(0));
	pairs.Canonicalise();
	for (auto &item : pairs.items) {
		item = item.kind == Json::NONE ? item : Json::String(*item.ToPlain());
	}
	return HstoreText(pairs);
}

template <string (*CONVERT)(const Json &)>
bool CastHstore(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	return CastEach<string_t, string_t>(source, result, count, parameters, [&](string_t value) {
		return StringVector::AddString(result, CONVERT(ReadHstore(std::string_view(value.GetData(), value.GetSize()))));
	});
}

// An array of keys and values in turn. The engine's own cast would give the array's text.
bool CastPairs(Vector &source, Vector &result, idx_t count, CastParameters &) {
	for (idx_t row = 0; row < count; row++) {
		auto array = source.GetValue(row);
		if (array.IsNull()) {
			FlatVector::SetNull(result, row, true);
			continue;
		}
		auto &items = ListValue::GetChildren(array);
		if (items.size() % 2 != 0) {
			Fail(failures::INVALID_VALUE, "2202E", "array must have even number of elements");
		}
		auto pairs = NoPairs();
		// Of equal keys the first counts.
		for (auto end = items.size(); end > 0; end -= 2) {
			auto &key = items[end - 2], &value = items[end - 1];
			if (key.IsNull()) {
				Fail(failures::INVALID_VALUE, "22004", "null value not allowed for hstore key");
			}
			pairs.Put(StringValue::Get(key), value.IsNull() ? Json() : Json::String(StringValue::Get(value)));
		}
		FlatVector::GetData<string_t>(result)[row] = StringVector::AddString(result, HstoreText(pairs));
	}
	if (source.GetVectorType() == VectorType::CONSTANT_VECTOR) {
		result.SetVectorType(VectorType::CONSTANT_VECTOR);
	}
	return true;
}

string JsonText(const Json &pairs) {
	return pairs.ToText();
}

string WithoutKey(const Row &row) {
	return Kept(PairsOf(row, 0), [&](auto &key, auto &) { return key != row.Text(1); });
}

string WithoutPairs(const Row &row) {
	auto gone = PairsOf(row, 1);
	return Kept(PairsOf(row, 0),
	            [&](auto &key, auto &value) { return !gone.Member(key) || !(*gone.Member(key) == value); });
}

void AddHstoreKeys(Functions &functions, const LogicalType &hstore) {
	auto has = [](const vector<string> &keys, const string &key) { return std::find(keys.begin(), keys.end(), key) != keys.end(); };
	functions.Add(Each("`->", {hstore, TEXT}, TEXT, [](const Row &row) {
		auto pairs = PairsOf(row, 0);
		auto value = pairs.Member(row.Text(1));
		return value ? value->ToPlain() : std::nullopt;
	}));
	functions.Add(WithList("`->", {hstore, TEXTS}, TEXTS, [](const Row &row, const vector<string> &keys) {
		auto pairs = PairsOf(row, 0);
		vector<std::optional<string>> values;
		for (auto &key : keys) {
			values.push_back(pairs.Member(key) ? pairs.Member(key)->ToPlain() : std::nullopt);
		}
		return TextList(values);
	}));
	functions.Add(Each("`!", {hstore, TEXT}, LogicalType::BOOLEAN, [](const Row &row) { return PairsOf(row, 0).Member(row.Text(1)) != nullptr; }));
	for (bool wants_all : {false, true}) {
		functions.Add(WithList(wants_all ? "`!&" : "`!|", {hstore, TEXTS}, LogicalType::BOOLEAN, [wants_all](const Row &row, const vector<string> &keys) {
			auto pairs = PairsOf(row, 0);
			idx_t found = std::count_if(keys.begin(), keys.end(), [&](const string &key) { return pairs.Member(key) != nullptr; });
			return wants_all ? found == keys.size() : found > 0;
		}));
	}
	auto without = Each("-", {hstore, TEXT}, hstore, WithoutKey);
	// A constant or a parameter of pairs has no type here that would tell it from a key.
	without.SetBindExpressionCallback([](FunctionBindExpressionInput &input) -> Bound {
		bool is_untyped = input.children[1]->IsScalar();
		return is_untyped ? OwnCall(input.context, "lbx_hstore_without", std::move(input.children)) : nullptr;
	});
	functions.Replace(without);
	functions.Add(Each("lbx_hstore_without", {hstore, TEXT}, hstore, [](const Row &row) {
		return row.Text(1).find("=>") == string::npos ? WithoutKey(row) : WithoutPairs(row);
	}));
	auto without_keys = WithList("-", {hstore, TEXTS}, hstore, [has](const Row &row, const vector<string> &keys) {
		return Kept(PairsOf(row, 0), [&](auto &key, auto &) { return !has(keys, key); });
	});
	functions.Replace(without_keys);
	without_keys.name = "lbx_hstore_delete";
	functions.Add(without_keys);
	functions.Add(Each("lbx_hstore_delete", {hstore, TEXT}, hstore, WithoutKey));
	functions.Add(Each("lbx_hstore_delete", {hstore, hstore}, hstore, WithoutPairs));
	functions.Add(WithList("lbx_hstore_slice", {hstore, TEXTS}, hstore,
	                       [has](const Row &row, const vector<string> &keys) { return Kept(PairsOf(row, 0), [&](auto &key, auto &) { return has(keys, key); }); }));
}

} // namespace

LogicalType HstoreType() {
	return Aliased(LogicalTypeId::VARCHAR, "hstore");
}

Json ReadHstore(std::string_view text) {
	return HstoreReader(text).Read();
}

void AddHstore(ClientContext &context, Functions &functions) {
	auto hstore = HstoreType();
	auto &casts = DBConfig::GetConfig(context).GetCastFunctions();
	casts.RegisterCastFunction(TEXT, hstore, BoundCastInfo(CastHstore<HstoreText>));
	casts.RegisterCastFunction(TEXTS, hstore, BoundCastInfo(CastPairs));
	casts.RegisterCastFunction(hstore, TEXT, BoundCastInfo(DefaultCasts::ReinterpretCast), 20);
	for (auto &type : {JsonbType(), LogicalType::JSON()}) {
		casts.RegisterCastFunction(hstore, type, BoundCastInfo(CastHstore<JsonText>));
	}
	AddHstoreKeys(functions, hstore);
	auto contains = [](const Json &pairs, const Json &wanted) {
		for (idx_t i = 0; i < wanted.keys.size(); i++) {
			if (auto own = pairs.Member(wanted.keys[i]); !own || !(*own == wanted.items[i])) {
				return false;
			}
		}
		return true;
	};
	functions.Replace(Each("@>", {hstore, hstore}, LogicalType::BOOLEAN,
	                       [contains](const Row &row) { return contains(PairsOf(row, 0), PairsOf(row, 1)); }));
	functions.Replace(Each("<@", {hstore, hstore}, LogicalType::BOOLEAN,
	                       [contains](const Row &row) { return contains(PairsOf(row, 1), PairsOf(row, 0)); }));
	functions.Replace(Each("-", {hstore, hstore}, hstore, WithoutPairs));
	functions.Add(Each("lbx_join_hstore", {hstore, hstore}, hstore, JoinedPairs));
	functions.Add(Each("lbx_hstore_of", {TEXT}, hstore, OfObject));
	// hstore(x) of a text, of keys and values in turn, of a row; hstore(k, v) of two texts or of two arrays.
	functions.Add(Planned("lbx_hstore", 1, [](FunctionBindExpressionInput &input) {
		auto &context = input.context;
		auto id = input.children[0]->return_type.id();
		if (id != LogicalTypeId::LIST && id != LogicalTypeId::STRUCT) {
			return CastTo(context, std::move(input.children[0]), HstoreType());
		}
		auto object = OwnCall(context, id == LogicalTypeId::LIST ? "lbx_json_object" : "to_json", std::move(input.children));
		return OwnCall(context, "lbx_hstore_of", Arguments(CastTo(context, std::move(object), TEXT)));
	}));
	functions.Add(Planned("lbx_hstore", 2, [](FunctionBindExpressionInput &input) {
		auto &context = input.context;
		bool has_lists = input.children[0]->return_type.id() == LogicalTypeId::LIST;
		for (auto &child : input.children) {
			child = has_lists ? CastTo(context, std::move(child), TEXTS) : EngineCall(context, "list_value", Arguments(CastTo(context, std::move(child), TEXT)));
		}
		return OwnCall(context, "lbx_hstore_of", Arguments(CastTo(context, OwnCall(context, "lbx_json_object", std::move(input.children)), TEXT)));
	}));
}

} // namespace lbx
