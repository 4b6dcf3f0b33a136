internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionCore

extension Names {
    /// Throws where a dataset's option `tail` names no table that can be one.
    func requireTail(_ options: [StatementOption]) throws(LeibrixError) {
        for option in options.map(\.spec) where option.name.lowercased() == "tail" {
            guard case .string(let text) = option.value else { continue }
            _ = try DatasetTail(text).table(in: context.tableCatalog)
        }
    }
}
