internal import Base
package import Catalog
internal import Columnar
package import SQLSyntax

extension SQLText {
    /// With the labels in the place of the name in each cast to an enumeration that the analyzer has added. The engine
    /// that computes for streams does not know users' types.
    package func spellingOutEnumerations(of catalog: TableCatalog) -> SQLText {
        var text: SQLText = self
        for case (let position, .cast(let name)) in notes.meanings {
            guard let type = catalog.types.first(where: { sqlIdentifier($0.qualifiedName) == name }) else { continue }
            text.notes.meanings[position] = .cast(type.storedType.description)
        }
        return text
    }
}
