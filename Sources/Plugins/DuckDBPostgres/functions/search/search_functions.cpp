// The functions and operators of full text search.
#include "search.hpp"

#include "../binding.hpp"
#include "../json/json.hpp"

#include "duckdb/common/vector_operations/unary_executor.hpp"
#include "duckdb/function/cast/cast_function_set.hpp"
#include "duckdb/main/config.hpp"

#include <numeric>

namespace lbx {

using namespace duckdb;

namespace {

const LogicalType TSVECTOR = Aliased(LogicalTypeId::VARCHAR, "tsvector");
const LogicalType TSQUERY = Aliased(LogicalTypeId::VARCHAR, "tsquery");
constexpr std::string_view DEFAULT_CONFIGURATION = "english";

Document DocumentOf(std::string_view configuration, std::string_view text) {
	Document document;
	auto lexemes = Lexemes(configuration, text);
	for (idx_t i = 0; i < lexemes.size(); i++) {
		if (!lexemes[i].empty()) {
			document.Add(lexemes[i], i + 1);
		}
	}
	return document;
}

// Each part of a kind that is wanted; a position is left out behind it, so that no phrase goes over two.
void AddParts(const Json &json, std::string_view configuration, const case_insensitive_set_t &kinds, Document &document, int64_t &position) {
	auto add = [&](const char *kind, const string &text) {
		auto lexemes = kinds.count(kind) || kinds.count("all") ? Lexemes(configuration, text) : vector<string>();
		bool has_any = false;
		for (auto &lexeme : lexemes) {
			position++;
			if (!lexeme.empty()) {
				document.Add(lexeme, position);
				has_any = true;
			}
		}
		position += has_any;
	};
	for (idx_t i = 0; i < json.items.size(); i++) {
		if (json.kind == Json::OBJECT) {
			add("key", json.keys[i]);
		}
		AddParts(json.items[i], configuration, kinds, document, position);
	}
	if (json.kind != Json::OBJECT && json.kind != Json::ARRAY && json.kind != Json::NONE) {
		add(json.kind == Json::STRING ? "string" : json.kind == Json::NUMBER ? "numeric" : "boolean", *json.ToPlain());
	}
}

// `column` has the JSON, and one before it the configuration.
string JsonDocument(const Row &row, idx_t column, const case_insensitive_set_t &kinds) {
	Document document;
	int64_t position = 0;
	AddParts(Json::Parse(row.Text(column)), column ? row.Text(0) : DEFAULT_CONFIGURATION, kinds, document, position);
	return document.Text();
}

// json_to_tsvector([configuration,] document, kinds)
string ChosenJsonDocument(const Row &row) {
	static const case_insensitive_set_t known = {"string", "numeric", "boolean", "key", "all"};
	auto wanted = Json::Parse(row.Text(row.Count() - 1));
	case_insensitive_set_t kinds;
	for (auto &kind : wanted.kind == Json::ARRAY ? wanted.items : vector<Json>{wanted}) {
		if (kind.kind != Json::STRING || !known.count(kind.text)) {
			Fail(failures::INVALID_OPTION, "22023",
			     "wrong flag in flag array: " + kind.ToText() + "\nThere are \"string\", \"numeric\", \"boolean\", \"key\" and \"all\".");
		}
		kinds.insert(kind.text);
	}
	return JsonDocument(row, row.Count() - 2, kinds);
}

int32_t Nodes(const Search &search) {
	return std::accumulate(search.parts.begin(), search.parts.end(), int32_t(search.kind != Search::EMPTY),
	                       [](int32_t sum, const Search &part) { return sum + Nodes(part); });
}

// The lexemes of a word's text, each with the word's weights.
Search Chained(Search::Kind kind, std::string_view configuration, Search word) {
	Search search;
	for (auto &lexeme : Lexemes(configuration, word.lexeme)) {
		word.lexeme = lexeme;
		search = Search::Joined(kind, std::move(search), lexeme.empty() ? Search() : word);
	}
	search.before = search.behind = 0;
	return search;
}

template <Search::Kind KIND>
Search PlainSearch(std::string_view configuration, std::string_view text) {
	return Chained(KIND, configuration, {Search::LEXEME, string(text)});
}

Search WrittenSearch(std::string_view configuration, std::string_view text) {
	return Search::Read(text, [&](const Search &word) { return Chained(Search::PHRASE, configuration, word); });
}

// What people type: words, "phrases", or between two of them, and - before what must not be there.
Search TypedSearch(std::string_view configuration, std::string_view text) {
	static const string gaps = " \t\r\n!&|()<:";
	Search any;
	Search all;
	bool has_operand = false;
	int negations = 0;
	for (size_t at = 0; (at = text.find_first_not_of(gaps, at)) != string::npos;) {
		if (text[at] == '-') {
			negations++;
			at++;
			continue;
		}
		bool is_quoted = text[at] == '"';
		auto end = std::min(text.find_first_of(is_quoted ? "\"" : gaps + '"', at + 1), text.size());
		string word(text.substr(at, end - at));
		at = end + is_quoted;
		has_operand = !(has_operand && negations == 0 && end < text.size() && StringUtil::CIEquals(word, "or"));
		if (!has_operand) {
			any = Search::Joined(Search::OR, std::move(any), std::exchange(all, Search()));
			continue;
		}
		auto part = PlainSearch<Search::PHRASE>(configuration, word);
		for (; negations > 0; negations--) {
			part = Search::Negated(std::move(part));
		}
		all = Search::Joined(Search::AND, std::move(all), std::move(part));
	}
	return Search::Joined(Search::OR, std::move(any), std::move(all));
}

// f([configuration,] text)
template <class F>
void AddReader(Functions &functions, const char *name, const LogicalType &type, F read) {
	for (auto &arguments : {vector<LogicalType>{TEXT}, vector<LogicalType>{LogicalType::ANY, TEXT}}) {
		auto function =
			Each(name, arguments, type, [read](const Row &row) { return read(row.Count() > 1 ? row.Text(0) : DEFAULT_CONFIGURATION, row.Text(row.Count() - 1)).Text(); });
		function.SetBindCallback([](ClientContext &context, ScalarFunction &function, vector<unique_ptr<Expression>> &arguments) {
			if (function.name == "to_tsvector" && StringUtil::StartsWith(StringUtil::Lower(arguments.back()->return_type.GetAlias()), "json")) {
				function.SetFunctionCallback([](DataChunk &input, ExpressionState &state, Vector &result) {
					RunRows(
						input, result, [](const Row &row) { return JsonDocument(row, row.Count() - 1, {"string"}); }, false, &state);
				});
			}
			return BindTexts(context, function, arguments);
		});
		functions.Add(function);
	}
}

// ts_rank([weights,] tsvector, tsquery [, normalization])
template <decltype(Rank) RANK>
void RunRank(DataChunk &input, ExpressionState &state, Vector &result) {
	idx_t first = input.data[0].GetType().id() == LogicalTypeId::LIST;
	auto body = [&](const Row &row) {
		std::array<float, 4> worth{0.1f, 0.2f, 0.4f, 1.0f};
		auto given = first ? ListValue::GetChildren(input.GetValue(0, row.row)) : vector<Value>();
		for (idx_t i = 0; first && i < worth.size(); i++) {
			if (i >= given.size() || given[i].IsNull() || given[i].GetValue<float>() > 1) {
				Fail(failures::INVALID_OPTION, "22023", "weight out of range\nGive four numbers of at most 1, for D, C, B and A.");
			}
			worth[i] = given[i].GetValue<float>() < 0 ? worth[i] : given[i].GetValue<float>();
		}
		return RANK(Document::Read(row.Text(first)), Search::Read(row.Text(first + 1)), worth, row.Count() > first + 2 ? row.Get<int32_t>(first + 2) : 0);
	};
	RunRows(input, result, body, false, &state);
}

// The second document's positions go on behind the first one's.
string JoinedDocuments(const Row &row) {
	auto document = Document::Read(row.Text(0));
	int last = 0;
	for (auto &entry : document.lexemes) {
		last = entry.second.empty() ? last : std::max(last, entry.second.rbegin()->first);
	}
	for (auto &[lexeme, places] : Document::Read(row.Text(1)).lexemes) {
		document.lexemes[lexeme];
		for (auto [position, weight] : places) {
			document.Add(lexeme, last + position, weight);
		}
	}
	return document.Text();
}

// setweight(document, weight [, the lexemes that get it])
string Weighted(const Row &row) {
	auto weight = row.Text(1).empty() ? string::npos : string("DCBA").find(StringUtil::CharacterToUpper(row.Text(1)[0]));
	if (weight == string::npos) {
		Fail(failures::INVALID_OPTION, "22023", "unrecognized weight: \"" + row.Copy(1) + "\"\nThere are A, B, C and D.");
	}
	auto document = Document::Read(row.Text(0));
	auto chosen = Document::Read(row.Text(row.Count() > 2 ? 2 : 0));
	for (auto &[lexeme, places] : document.lexemes) {
		for (auto &place : places) {
			place.second = chosen.lexemes.count(lexeme) ? weight : place.second;
		}
	}
	return document.Text();
}

// One lexeme, or a list of them, as a document without positions.
void RunLexemes(DataChunk &input, ExpressionState &state, Vector &result) {
	auto body = [&](const Row &row) {
		auto given = input.GetValue(0, row.row);
		Document document;
		for (auto &lexeme : given.type().id() == LogicalTypeId::LIST ? ListValue::GetChildren(given) : vector<Value>{given}) {
			if (!lexeme.IsNull() && !lexeme.ToString().empty()) {
				document.lexemes[lexeme.ToString()];
			}
		}
		return document.Text();
	};
	RunRows(input, result, body, false, &state);
}

void AddDocuments(Functions &functions) {
	functions.Add(Each("lbx_join_tsvector", {TSVECTOR, TSVECTOR}, TSVECTOR, JoinedDocuments));
	functions.Add(Each("lbx_weighted", {TSVECTOR, TEXT}, TSVECTOR, Weighted));
	functions.Add(Each("lbx_weighted", {TSVECTOR, TEXT, TSVECTOR}, TSVECTOR, Weighted));
	functions.Macro("setweight(v, w) AS lbx_weighted(v, w), (v, w, lexemes) AS lbx_weighted(v, w, lbx_lexemes(lexemes))");
	functions.Add(Each("lbx_without", {TSVECTOR, TSVECTOR}, TSVECTOR, [](const Row &row) {
		auto document = Document::Read(row.Text(0));
		for (auto &entry : Document::Read(row.Text(1)).lexemes) {
			document.lexemes.erase(entry.first);
		}
		return document.Text();
	}));
	functions.Add(ScalarFunction("lbx_document", {LogicalType::ANY}, TSVECTOR, RunLexemes));
	functions.Macro("lbx_lexemes(a) AS lbx_document(a::VARCHAR[])");
	functions.Macro("array_to_tsvector(a) AS lbx_lexemes(a)");
	functions.Macro("ts_delete(v, lexemes) AS lbx_without(v, lbx_document(lexemes))");
	functions.Add(Each("lbx_filtered", {TSVECTOR, TEXT}, TSVECTOR, [](const Row &row) {
		Document kept;
		for (auto &[lexeme, places] : Document::Read(row.Text(0)).lexemes) {
			for (auto [position, weight] : places) {
				if (row.Text(1).find("DCBA"[weight]) != string::npos) {
					kept.Add(lexeme, position, weight);
				}
			}
		}
		return kept.Text();
	}));
	functions.Macro("ts_filter(v, weights) AS lbx_filtered(v, upper(array_to_string(weights::VARCHAR[], '')))");
	functions.Add(Each("strip", {TSVECTOR}, TSVECTOR, [](const Row &row) {
		auto document = Document::Read(row.Text(0));
		for (auto &entry : document.lexemes) {
			entry.second.clear();
		}
		return document.Text();
	}));
	functions.Replace(Each("length", {TSVECTOR}, INT4, [](const Row &row) { return static_cast<int32_t>(Document::Read(row.Text(0)).lexemes.size()); }));
	functions.Add(Each("tsvector_to_array", {TSVECTOR}, LogicalType::LIST(TEXT), [](const Row &row) {
		vector<std::optional<string>> lexemes;
		for (auto &entry : Document::Read(row.Text(0)).lexemes) {
			lexemes.emplace_back(entry.first);
		}
		return TextList(lexemes);
	}));
}

// Of JSON, each string gets its own.
void MarkStrings(Json &json, const std::function<string(std::string_view)> &mark) {
	json.text = json.kind == Json::STRING ? mark(json.text) : json.text;
	for (auto &item : json.items) {
		MarkStrings(item, mark);
	}
}

// ts_headline([configuration,] document, search [, options])
void AddHeadlines(Functions &functions) {
	for (bool is_json : {false, true}) {
		functions.Add(Each(is_json ? "lbx_json_headline" : "lbx_headline", {TEXT, TEXT, TEXT, TEXT}, TEXT, [is_json](const Row &row) {
			auto json = is_json ? Json::Parse(row.Text(1)) : Json::String(row.Copy(1));
			MarkStrings(json, [&row, search = Search::Read(row.Text(2))](std::string_view text) { return Headline(row.Text(0), text, search, row.Text(3)); });
			return is_json ? json.ToText(false) : json.text;
		}));
	}
	for (idx_t count : {2, 3, 4}) {
		functions.Add(Planned("ts_headline", count, [](FunctionBindExpressionInput &input) {
			auto &given = input.children;
			if (given.size() == 2 || (given.size() == 3 && given[1]->return_type == TSQUERY)) {
				given.insert(given.begin(), lbx::BoundText(string(DEFAULT_CONFIGURATION)));
			}
			if (given.size() == 3) {
				given.push_back(lbx::BoundText(""));
			}
			auto type = given[1]->return_type.IsJSONType() || given[1]->return_type == JsonbType() ? given[1]->return_type : TEXT;
			for (auto &argument : given) {
				argument = CastTo(input.context, std::move(argument), TEXT);
			}
			return CastTo(input.context, OwnCall(input.context, type == TEXT ? "lbx_headline" : "lbx_json_headline", std::move(given)), type);
		}));
	}
}

void AddSearchOperators(Functions &functions) {
	const LogicalType boolean = LogicalType::BOOLEAN;
	functions.Add(Each("@@", {TSVECTOR, TSQUERY}, boolean, [](const Row &row) { return Matches(Document::Read(row.Text(0)), Search::Read(row.Text(1))); }));
	functions.Add(Each("@@", {TSQUERY, TSVECTOR}, boolean, [](const Row &row) { return Matches(Document::Read(row.Text(1)), Search::Read(row.Text(0))); }));
	functions.Add(
		Each("@@", {TEXT, TSQUERY}, boolean, [](const Row &row) { return Matches(DocumentOf(DEFAULT_CONFIGURATION, row.Text(0)), Search::Read(row.Text(1))); }));
	functions.Add(Each("!!", {TSQUERY}, TSQUERY, [](const Row &row) { return Search::Negated(Search::Read(row.Text(0))).Text(); }));
	for (auto entry : {std::make_pair("lbx_join_tsquery", Search::OR), std::make_pair("&&", Search::AND), std::make_pair("<->", Search::PHRASE)}) {
		functions.Replace(Each(entry.first, {TSQUERY, TSQUERY}, TSQUERY,
		                       [entry](const Row &row) { return Search::Joined(entry.second, Search::Read(row.Text(0)), Search::Read(row.Text(1))).Text(); }));
	}
}

template <class T>
void AddSearchType(ClientContext &context, const LogicalType &type) {
	auto &casts = DBConfig::GetConfig(context).GetCastFunctions();
	casts.RegisterCastFunction(type, TEXT, BoundCastInfo(DefaultCasts::ReinterpretCast));
	casts.RegisterCastFunction(TEXT, type, BoundCastInfo([](Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
								   return CastEach<string_t, string_t>(source, result, count, parameters,
		                                                               [&](string_t text) { return StringVector::AddString(result, T::Read(text.GetString()).Text()); });
							   }));
}

} // namespace

void AddSearch(ClientContext &context, Functions &functions) {
	AddSearchType<Document>(context, TSVECTOR);
	AddSearchType<Search>(context, TSQUERY);
	AddReader(functions, "to_tsvector", TSVECTOR, DocumentOf);
	AddReader(functions, "to_tsquery", TSQUERY, WrittenSearch);
	AddReader(functions, "plainto_tsquery", TSQUERY, PlainSearch<Search::AND>);
	AddReader(functions, "phraseto_tsquery", TSQUERY, PlainSearch<Search::PHRASE>);
	AddReader(functions, "websearch_to_tsquery", TSQUERY, TypedSearch);
	for (auto &arguments : {vector<LogicalType>{TEXT, TEXT}, vector<LogicalType>{LogicalType::ANY, TEXT, TEXT}}) {
		auto function = Each("lbx_json_document", arguments, TSVECTOR, ChosenJsonDocument);
		function.SetBindCallback(BindTexts);
		functions.Add(function);
	}
	for (string type : {"json", "jsonb"}) {
		auto rest = "j::" + type + "::VARCHAR, kinds::jsonb::VARCHAR)";
		functions.Macro(type + "_to_tsvector(j, kinds) AS lbx_json_document(" + rest + ", (c, j, kinds) AS lbx_json_document(c, " + rest);
	}
	functions.Macro("tsquery_phrase(a, b, distance := 1) AS lbx_phrase(a, b, distance)");
	functions.Add(Each("lbx_phrase", {TSQUERY, TSQUERY, INT4}, TSQUERY, [](const Row &row) {
		if (row.Get<int32_t>(2) < 0 || row.Get<int32_t>(2) > Document::POSITION_MAX + 1) {
			Fail(failures::INVALID_OPTION, "22023", "distance in phrase operator must be an integer value between zero and 16384 inclusive");
		}
		return Search::Joined(Search::PHRASE, Search::Read(row.Text(0)), Search::Read(row.Text(1)), row.Get<int32_t>(2)).Text();
	}));
	functions.Add(Each("numnode", {TSQUERY}, INT4, [](const Row &row) { return Nodes(Search::Read(row.Text(0))); }));
	AddDocuments(functions);
	AddHeadlines(functions);
	AddSearchOperators(functions);
	auto weights = LogicalType::LIST(LogicalType::DOUBLE);
	for (auto &arguments :
	     vector<vector<LogicalType>>{{TSVECTOR, TSQUERY}, {TSVECTOR, TSQUERY, INT4}, {weights, TSVECTOR, TSQUERY}, {weights, TSVECTOR, TSQUERY, INT4}}) {
		functions.Add(ScalarFunction("ts_rank", arguments, LogicalType::FLOAT, RunRank<Rank>));
		functions.Add(ScalarFunction("ts_rank_cd", arguments, LogicalType::FLOAT, RunRank<RankByCovers>));
	}
}

} // namespace lbx
