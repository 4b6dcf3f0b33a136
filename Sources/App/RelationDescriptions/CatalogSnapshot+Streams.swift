internal import Catalog
package import PostgresCatalog
internal import SQLSyntax

extension CatalogSnapshot {
    /// Marks sources and streams, and the views that read them, directly or not.
    package mutating func markStreamedRelations() {
        var found: [Int] = relations.indices.filter { relations[$0].kind == .foreign }
        for place in found { relations[place].isStreamed = true }
        while let read = found.popLast().map({ DatasetName(schema: relations[$0].schema, name: relations[$0].name) }) {
            for place in relations.indices where !relations[place].isStreamed {
                guard let query = relations[place].definition, Self.query(query, reads: read) else { continue }
                relations[place].isStreamed = true
                found.append(place)
            }
        }
    }

    private static func query(_ query: String, reads relation: DatasetName) -> Bool {
        // Most views are ruled out without being tokenized.
        let word = Array(relation.name.utf8.prefix { $0 != UInt8(ascii: "\"") }.map { $0 | 0x20 })
        guard query.utf8.map({ $0 | 0x20 }).contains(word) || word.isEmpty,
            let text = try? SQLText(SQLText(query).qualifying { $0 == relation.name ? TableCatalog.publicSchema : nil })
        else { return false }
        return text.tokens.indices.dropFirst(2).contains { place in
            text.tokens[place - 1].kind == .dot && text.name(text.tokens[place]) == relation.name
                && text.name(text.tokens[place - 2]) == relation.schema
        }
    }
}
