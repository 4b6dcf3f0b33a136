internal import Base
internal import Catalog
internal import SQLSyntax
internal import SessionCore
internal import SessionDefinitions
internal import StreamHost

extension StreamHandler {
    /// Names are shared with tables and datasets: a query must know which is meant.
    func checkFree(_ name: Identifier) throws(LeibrixError) {
        let wanted = DatasetName(schema: TableCatalog.publicSchema, name: name.name)
        try VacantNames(context: context).refuseCapture(of: wanted, in: context.tableCatalog)
        let isTaken = context.tableCatalog.lookup(schema: "public", name: name.name) != nil
        guard isTaken || (context.server.datasets?.datasetNames.contains(name.name) ?? false) else { return }
        throw LeibrixError(
            .streamDuplicate, "relation \"\(name.name)\" already exists", hint: "Choose another name.",
            position: name.position)
    }

    func checkLateName(_ create: CreateStream) throws(LeibrixError) {
        guard let late = create.emission.lateTarget else { return }
        try checkFree(late.last)
        // That of a stream which is replaced goes with it.
        guard let object = context.server.streams?.object(late.last.name),
            !(create.orReplace && object.kind == .late && object.input == create.name.last.name)
        else {
            return
        }
        throw LeibrixError(
            .streamDuplicate, "\(object.kind.rawValue.lowercased()) \"\(late.last.name)\" already exists",
            hint:
                "LATE DATA TO names a stream that is made along: choose another name, and CREATE SINK … FROM that one.",
            position: late.last.position)
    }
}
