// What the page's tiles compute, in the spellings of console/src/pages/explore/measures.ts. A spelling that is missing
// here counts as the visitor's own, and gets no rollup.
internal import Base
internal import ExploreSQL

extension Publication {
    func terms(_ model: ModelFile) -> PublishedTerms.Definitions {
        let shown: ModelFile = (try? shownMeasures(of: model)) ?? model
        let parts: [PageDefinition.Part] = page.parts(shown)
        let all: [ColumnPath] = paths
        // Unquoted names in a model are in lower case.
        func name(_ field: String) -> String {
            let column: String = page.column(of: field, among: all)?.field ?? ""
            return sqlIdentifier(column + String(field.dropFirst(column.count)))
        }
        func numbers(_ field: String) -> [String] {
            [name(field), "CAST(nullif(translate(\(name(field)), '$€£¥%, ', ''), '') AS double precision)"]
        }
        var measures: [String] = page.measures(of: shown).map { shown.sql(ofMeasure: $0, field: name) }
        for part in parts where part.kind == .measure {
            let function: String = String(part.name.prefix { $0 != ":" })
            if ["sum", "avg", "min", "max"].contains(function) {
                measures += numbers(part.fields[0]).map { "\(function)(\($0))" }
                if !all.contains(where: { $0.field == part.fields[0] }) {
                    measures.append("\(function)(CAST(\(name(part.fields[0])) AS double precision))")
                }
            } else if function == "product", part.fields.count == 2 {
                for first in numbers(part.fields[0]) + ["CAST(\(name(part.fields[0])) AS bigint)"] {
                    measures += numbers(part.fields[1]).map { "sum(\(first) * \($0))" }
                }
            }
        }
        let dimensions: [String] = parts.filter { $0.kind == .dimension }.map(\.name)
        return PublishedTerms.Definitions(measures: measures, dimensions: Set(dimensions))
    }
}
