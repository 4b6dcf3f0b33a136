public import Base
public import ExploreSQL

/// What a saved page names. Its content is the query string of an Explore URL (console/src/pages/explore/state.ts).
public struct PageDefinition: Sendable {
    /// A column of the page's relation, or of a joined one.
    struct ColumnPath: Sendable, Equatable {
        /// nil for the page's relation.
        let join: String?
        let column: String
    }

    public let content: String
    public let relations: PageRelations
    private let parameters: [(name: String, value: String)]

    /// Decodes the content as a browser's URLSearchParams does.
    public init(_ content: String) throws(LeibrixError) {
        var parameters: [(name: String, value: String)] = []
        for pair in content.replacing("+", with: " ").split(separator: "&") {
            let parts = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2 else { continue }
            guard let name = PercentEncoding.decoded(parts[0]), let value = PercentEncoding.decoded(parts[1]) else {
                throw LeibrixError(
                    .invalidValue, "the saved page cannot be decoded", hint: "Save it again from Explore.")
            }
            parameters.append((name, value))
        }
        self.content = content
        self.parameters = parameters
        relations = try PageRelations(parameters: parameters)
    }

    /// Without them the browser chooses among all fields, also those of related tables.
    var namesDimensions: Bool { !values("dimension").isEmpty }

    /// The fields that the page shows, filters by or computes with, such as `country` or `order.customer.name`.
    func fields(_ model: ModelFile) -> [String] {
        let plain = ["time", "dimension", "split", "rows", "columns", "expand"].flatMap(values)
        let filtered = ["in", "not", "between", "contains"].flatMap(values).compactMap { Self.list($0).first }
        var measured: [String] = []
        for key in values("measure") {
            let parts = key.split(separator: ":", maxSplits: 1).map { String($0) }
            guard parts.count == 2 else { continue }
            switch parts[0] {
            case "model": measured += model.fields(ofMeasure: parts[1])
            case "product": measured += Self.list(parts[1])
            default: measured.append(parts[1])
            }
        }
        if values("measure").isEmpty { measured = model.measureNames.flatMap { model.fields(ofMeasure: $0) } }
        let time = values("time").isEmpty ? model.json["time"]?.string : nil
        return plain + filtered + measured + (time.map { [$0] } ?? [])
    }

    /// The column that a field is, or is a part of. Unquoted names in a model are in lower case.
    func column(of field: String, among columns: (RelationName) -> [String]) -> ColumnPath? {
        let all = paths(columns)
        if let exact = all.first(where: { $0.field == field }) ?? all.first(where: { $0.field.lowercased() == field }) {
            return exact.path
        }
        guard !relations.joins.contains(where: { field.hasPrefix($0.alias + ".") }) else { return nil }
        return all.first { $0.path.join == nil && field.hasPrefix($0.field + ".") }?.path
    }

    /// Every column with its name as a field.
    func paths(_ columns: (RelationName) -> [String]) -> [(field: String, path: ColumnPath)] {
        var all = columns(relations.root).map { (field: $0, path: ColumnPath(join: nil, column: $0)) }
        for join in relations.joins {
            for column in columns(join.relation) {
                all.append((field: "\(join.alias).\(column)", path: ColumnPath(join: join.alias, column: column)))
            }
        }
        return all
    }

    /// The columns on both sides of all joins.
    var keys: [ColumnPath] {
        var keys: [ColumnPath] = []
        for join in relations.joins {
            keys += join.keys.map { ColumnPath(join: join.parent, column: $0) }
            keys += join.referenced.map { ColumnPath(join: join.alias, column: $0) }
        }
        return keys
    }

    func relation(of join: String?) -> RelationName {
        relations.joins.first { $0.alias == join }?.relation ?? relations.root
    }

    private func values(_ name: String) -> [String] { parameters.filter { $0.name == name }.map { $0.value } }

    private static func list(_ text: String) -> [String] {
        ((try? JSON.parse(text))?.array ?? []).compactMap { $0.string }
    }
}
