// A policy is enforced as a text that the analyzer does not see. Where the engine would ignore the case of a citext, or
// the blanks of a text beside a char(n), and so show more rows than PostgreSQL, the casts are written into that text:
//
//   mail = current_setting('app.mail')   ->   CAST(mail AS text) = current_setting('app.mail')
package import Analyzer
internal import Base
package import Catalog
internal import SQLSyntax

package enum PolicyCasts {
    private static let types: Set<String> = ["text", "text[]", QueryAnalyzer.untrimmedType]

    /// nil where a citext needs a cast and is no plain column.
    package static func written(into condition: String, on relation: DatasetName, _ namespace: Namespace) -> String? {
        let head: String = "SELECT 1 FROM \(relation.sql) WHERE ("
        guard let syntax = StatementSyntax(head + condition + "\n)"), let text = try? SQLText(condition) else {
            return condition
        }
        let analysis: Analysis = QueryAnalyzer.analyze(syntax, in: namespace)
        var edits = TextEdits(text)
        for position in analysis.required.sorted() {
            guard case .cast(let type)? = analysis.meanings[position], types.contains(type) else { continue }
            let first: Int = text.firstToken(from: position - head.utf8.count)
            var last: Int = first
            while text.token(at: last + 1).kind == .dot { last += 2 }
            guard text.mayBeColumn(last), !["case", "array"].contains(where: { text.isWord(text.token(at: last), $0) })
            else {
                if type == QueryAnalyzer.untrimmedType { continue }
                return nil
            }
            edits.insert(at: text.token(at: first).start, "CAST(")
            edits.insert(at: text.token(at: last).end, " AS \(type))")
        }
        return edits.sql
    }
}
