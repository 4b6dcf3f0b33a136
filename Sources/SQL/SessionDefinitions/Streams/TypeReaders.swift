internal import Base
internal import Catalog
internal import Columnar
internal import SessionCore
internal import StreamHost
internal import TableEngine

/// The streams that cast to a user's type, in their query or in a function. Their text is planned again at each start,
/// and their state is lost if that fails. So such a type can only get more labels.
struct TypeReaders: StatementWork {
    let context: StatementContext

    private func readers(of type: TypeDefinition, in catalog: TableCatalog) -> [StreamObject] {
        (context.server.streams?.namedObjects ?? []).filter { stream in
            guard let query = stream.query, context.work.views.dropped[stream.name] == nil else { return false }
            let texts: [String] = catalog.functions(calledBy: query).flatMap { function in
                [function.body] + (function.parameters + [function.result]).map { "NULL::" + $0.type }
            }
            return (texts + [query]).contains { TypeHandler.isCast(to: type, in: $0) }
        }
    }

    /// After a DROP with CASCADE. `earlier` is the catalog from before it.
    func dropReaders(ofTypesIn earlier: TableCatalog) async throws(LeibrixError) {
        for type in earlier.types where context.tableCatalog.type(type.id) == nil {
            for stream in readers(of: type, in: earlier) where context.server.streams?.object(stream.name) != nil {
                try context.privileges.requireOwner(stream.owner, stream.kind.rawValue.lowercased(), stream.name)
                try await MaterializedViewHandler(context).drop(
                    stream, cascade: true, isDeferred: context.transaction.isBlock)
            }
        }
    }

    /// Before a commit. Throws if a stream cannot follow its changes of types.
    func checkedGrowth() throws(LeibrixError) -> EnumGrowth {
        var growth: EnumGrowth = EnumGrowth()
        guard let base = context.tables?.committedCatalog else { return growth }
        let catalog: TableCatalog = context.tableCatalog
        for old in base.types where catalog.type(old.id) != old {
            // A type that is dropped and created again in one transaction still answers to its name.
            let new: TypeDefinition? = catalog.types.first { $0.engineNames == old.engineNames }
            if new?.storedType == old.storedType { continue }
            var blocking: [StreamObject] = readers(of: old, in: base)
            if let new, case .enumeration(let before) = old.storedType.base,
                case .enumeration(let after) = new.storedType.base, after.filter(Set(before).contains) == before
            {
                // Labels that are spelled out do not tell which of two equal types they belong to.
                let twins: [TypeDefinition] = base.types.filter {
                    $0.id != old.id && $0.storedType == old.storedType
                        && catalog.type($0.id)?.storedType != new.storedType
                }
                let others: Set<String> = Set(twins.flatMap { readers(of: $0, in: base) }.map(\.name))
                growth.add(from: old, to: new, except: others)
                growth.readers.formUnion(blocking.map(\.name))
                blocking.removeAll { !others.contains($0.name) }
            }
            // A mirror must follow its source.
            guard old.mirror == nil, let stream = blocking.first else { continue }
            throw LeibrixError(
                .objectInUse, "cannot change or drop type \(old.name) because other objects depend on it",
                detail: "\(stream.kind.rawValue.lowercased()) \(stream.name) depends on type \(old.name)",
                hint: "Drop it, change the type, and create it again. What it holds of a source's rows is then lost.",
                sqlState: "2BP01")
        }
        return growth
    }
}
