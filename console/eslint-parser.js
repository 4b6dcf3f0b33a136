// Gives eslint TypeScript's syntax tree through Babel's parser. Debian 12 has no typescript-eslint, and its
// @babel/eslint-parser needs a newer eslint than its own.
const { parse } = require("@babel/parser");
const { VISITOR_KEYS } = require("@babel/types");
const { KEYS } = require("eslint-visitor-keys");

function tokenType({ keyword, label }) {
  if (keyword) return "Keyword";
  return { name: "Identifier", string: "String", num: "Numeric", jsxText: "JSXText" }[label] ?? "Punctuator";
}

exports.parseForESLint = (text) => {
  const options = { sourceType: "module", plugins: ["estree", "typescript", "jsx"], ranges: true, tokens: true };
  const { program, tokens, comments } = parse(text, { ...options, attachComment: false });
  const located = ({ start, end, loc }, type, value) => ({ type, value, loc, range: [start, end] });
  program.comments = comments.map((comment) => located(comment, comment.type.replace("Comment", ""), comment.value));
  program.tokens = tokens.filter(({ type, start, end }) => type.label && end > start)
    .map((token) => located(token, tokenType(token.type), text.slice(token.start, token.end)));
  return { ast: program, visitorKeys: { ...VISITOR_KEYS, ChainExpression: ["expression"], ...KEYS } };
};
