// The texts of tsvector and tsquery.
#include "search.hpp"

namespace lbx {

namespace {

// Queries are walked recursively.
constexpr int SEARCH_DEPTH_MAX = 400;

void CheckDepth(int depth) {
	if (depth > SEARCH_DEPTH_MAX) {
		Fail(failures::OUT_OF_RANGE, "54001", "tsquery is too complex\nSearch for at most 400 words at once.");
	}
}

class SearchScanner {
public:
	SearchScanner(std::string_view text, const char *type) : text(text), type(type) {}

	bool HasMore() {
		at = std::min(text.find_first_not_of(" \t\r\n", at), text.size());
		return at < text.size();
	}
	bool Accept(char letter) { return at < text.size() && text[at] == letter && ++at; }
	bool AcceptNext(char letter) { return HasMore() && Accept(letter); }
	void Require(bool holds) const {
		if (!holds) {
			Fail(failures::INVALID_VALUE, "42601", string("syntax error in ") + type + ": \"" + string(text) + "\"\nto_tsvector and websearch_to_tsquery take any text.");
		}
	}

	// In quotes, or up to a blank or one of `ends`.
	string Word(const char *ends) {
		string word;
		bool is_quoted = AcceptNext('\'');
		while (is_quoted ? !Accept('\'') || text.substr(at, 1) == "'" : at < text.size() && !strchr(" \t\r\n", text[at]) && !strchr(ends, text[at])) {
			Accept('\\');
			Require(at < text.size());
			word += text[at++];
		}
		Require(!word.empty());
		return word;
	}
	int Number() {
		auto begin = at;
		int number = 0;
		for (; at < text.size() && text[at] >= '0' && text[at] <= '9'; at++) {
			number = std::min(number * 10 + text[at] - '0', Document::POSITION_MAX + 1);
		}
		Require(at > begin);
		return number;
	}
	std::optional<int> Weight() {
		for (int weight = 0; weight < 4; weight++) {
			if (Accept('D' - weight) || Accept('d' - weight)) {
				return weight;
			}
		}
		return std::nullopt;
	}

private:
	std::string_view text;
	const char *type;
	size_t at = 0;
};

struct SearchReader {
	SearchScanner scanner;
	const Search::Normalizer &normalizer;

	// Operators of a kind, and all that bind more tightly.
	Search Read(Search::Kind kind, int depth) {
		CheckDepth(depth);
		if (kind == Search::NOT) {
			return scanner.AcceptNext('!') ? Search::Negated(Read(kind, depth + 1)) : Operand(depth);
		}
		auto tighter = static_cast<Search::Kind>(kind + 1);
		auto search = Read(tighter, depth + 1);
		while (scanner.AcceptNext(kind == Search::OR ? '|' : kind == Search::AND ? '&' : '<')) {
			int distance = kind != Search::PHRASE || scanner.Accept('-') ? 1 : scanner.Number();
			scanner.Require(kind != Search::PHRASE || scanner.Accept('>'));
			search = Search::Joined(kind, std::move(search), Read(tighter, depth + 1), distance);
		}
		return search;
	}

	Search Operand(int depth) {
		if (scanner.AcceptNext('(')) {
			auto inner = Read(Search::OR, depth);
			scanner.Require(scanner.AcceptNext(')'));
			return inner;
		}
		Search word{Search::LEXEME, scanner.Word(":!&|()<")};
		for (bool has_marks = scanner.Accept(':'); has_marks;) {
			auto weight = scanner.Weight();
			word.weights |= weight ? 1 << *weight : 0;
			bool is_star = scanner.Accept('*');
			word.is_prefix |= is_star;
			has_marks = weight || is_star;
		}
		return normalizer ? normalizer(word) : word;
	}
};

string QuotedLexeme(const string &lexeme) {
	string text = "'";
	for (auto letter : lexeme) {
		text.append(letter == '\'' || letter == '\\' ? 2 : 1, letter);
	}
	return text + "'";
}

} // namespace

void Document::Add(const string &lexeme, int64_t position, int weight) {
	static constexpr size_t PLACES_MAX = 255;
	auto &places = lexemes[lexeme];
	if (places.size() < PLACES_MAX) {
		auto &kept = places[std::min<int64_t>(position, POSITION_MAX)];
		kept = std::max(kept, weight);
	}
}

Document Document::Read(std::string_view text) {
	Document document;
	for (SearchScanner scanner(text, "tsvector"); scanner.HasMore();) {
		auto lexeme = scanner.Word(":");
		document.lexemes[lexeme];
		for (char mark = ':'; scanner.Accept(mark); mark = ',') {
			auto position = scanner.Number();
			scanner.Require(position > 0);
			document.Add(lexeme, position, scanner.Accept('*') ? 3 : scanner.Weight().value_or(0));
		}
	}
	return document;
}

string Document::Text() const {
	string text;
	for (auto &[lexeme, places] : lexemes) {
		text += (text.empty() ? "" : " ") + QuotedLexeme(lexeme);
		for (auto [position, weight] : places) {
			text += (position == places.begin()->first ? ":" : ",") + std::to_string(position) + string(weight > 0, 'D' - weight);
		}
	}
	return text;
}

Search Search::Read(std::string_view text, const Normalizer &normalizer) {
	SearchReader reader{{text, "tsquery"}, normalizer};
	auto search = reader.scanner.HasMore() ? reader.Read(OR, 0) : Search();
	reader.scanner.Require(!reader.scanner.HasMore());
	return search;
}

Search Search::Joined(Kind kind, Search left, Search right, int distance) {
	distance = std::min(left.behind + distance + right.before, Document::POSITION_MAX + 1);
	if (left.kind == EMPTY || right.kind == EMPTY) {
		auto &kept = left.kind == EMPTY ? right : left;
		if (kind == PHRASE) {
			kept.before = left.kind == EMPTY ? distance : kept.before;
			kept.behind = right.kind == EMPTY ? distance : kept.behind;
		}
		return std::move(kept);
	}
	Search joined{kind};
	if (kind == PHRASE) {
		std::tie(joined.before, joined.distance, joined.behind) = std::make_tuple(left.before, distance, right.behind);
	}
	CheckDepth(joined.depth = std::max(left.depth, right.depth) + 1);
	joined.parts.push_back(std::move(left));
	joined.parts.push_back(std::move(right));
	return joined;
}

Search Search::Negated(Search part) {
	if (part.kind == EMPTY) {
		return part;
	}
	Search negated{NOT};
	std::tie(negated.before, negated.behind) = std::make_tuple(part.before, part.behind);
	CheckDepth(negated.depth = part.depth + 1);
	negated.parts.push_back(std::move(part));
	return negated;
}

string Search::Text() const {
	auto side = [&](idx_t i) {
		bool needs_brackets = parts[i].kind < kind || (i == 1 && kind == PHRASE && parts[i].kind == PHRASE);
		return needs_brackets ? "( " + parts[i].Text() + " )" : parts[i].Text();
	};
	switch (kind) {
	case EMPTY:
		return string();
	case NOT:
		return "!" + side(0);
	case LEXEME: {
		auto text = QuotedLexeme(lexeme) + (is_prefix ? ":*" : weights ? ":" : "");
		for (int weight = 3; weight >= 0; weight--) {
			text.append(weights >> weight & 1, 'D' - weight);
		}
		return text;
	}
	default:
		return side(0) + (kind == OR ? " | " : kind == AND ? " & " : distance == 1 ? " <-> " : " <" + std::to_string(distance) + "> ") + side(1);
	}
}

} // namespace lbx
