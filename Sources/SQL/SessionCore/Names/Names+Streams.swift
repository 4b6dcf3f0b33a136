package import Base
internal import Catalog
internal import Columnar
internal import Platform
package import SQLSyntax
internal import StreamEngine
package import StreamHost
internal import TableEngine

extension Names {
    /// Sources, streams and sinks live in the schema public.
    package func streamName(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> Identifier {
        if let last = plainName(name) { return last }
        throw LeibrixError(
            .undefinedSchema, "streams live in the schema public, not in \"\(name.parts.dropLast().map(\.name).joined(separator: "."))\"",
            hint: "Leave the schema out.", position: name.position)
    }

    /// nil for a name in another schema.
    package func plainName(_ name: SQLSyntax.ObjectName) -> Identifier? {
        var parts = name.parts
        if parts.count == 3, parts[0].name == context.server.configuration.database { parts.removeFirst() }
        return parts.count == 1 || (parts.count == 2 && ["public", "main"].contains(parts[0].name)) ? parts[parts.count - 1] : nil
    }

    /// The source, stream or view of a name; nil where it is something else, or nothing.
    package func streamObject(_ name: SQLSyntax.ObjectName) -> StreamObject? {
        guard let streams = context.server.streams, let last = plainName(name) else { return nil }
        return context.work.views.dropped[last.name] == nil ? streams.object(last.name) : nil
    }
}

extension Names {
    /// The stream, source or view that a table's name would hide.
    package func streamInTheWay(_ schema: String, _ name: Identifier) -> LeibrixError? {
        guard schema == "public", context.work.views.dropped[name.name] == nil,
            let object = context.server.streams?.object(name.name)
        else { return nil }
        return LeibrixError(
            .duplicateRelation, "relation \"\(name.name)\" already exists",
            detail: "It is a \(object.kind.rawValue.lowercased()).", hint: "Choose another name.",
            position: name.position)
    }
}
