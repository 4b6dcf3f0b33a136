package import Base
internal import Catalog
internal import DuckDBKit
internal import SQLSyntax
internal import StreamHost

extension QueryPlanner {
    /// An engine's error as this product says it: PostgreSQL's wording where clients look for it, and hints from what
    /// there is.
    package func explained(_ error: LeibrixError) -> LeibrixError {
        var error = error.inAssignment()
        error.message = TwinNames.shown(error.message)
        // The failing row may have values that the user cannot read.
        if error.code == .constraint, context.hidesRows(of: error.subject) { error.detail = nil }
        if let name = error.missingQualifier, let better = context.names.catalogIsNoSchema(name, at: error.position) {
            return better
        }
        switch error.code {
        case .undefinedRelation: explainRelation(&error)
        case .undefinedColumn: explainColumn(&error)
        case .undefinedFunction where error.shows(.missingObject):
            if error.hint == nil { error.hint = "Check the function's name and the types of its arguments; casts may be needed." }
        case .limitExceeded where error.shows(.scanLimit):
            error.hint = error.hint ?? "Filter on the time column, or ask an administrator to raise the bound."
        case .permissionDenied:
            error.hint = error.hint ?? "Sources are reached through CREATE CATALOG and CREATE DATASET, not by files and addresses in a query."
        case .memoryBudget:
            error.hint = error.hint ?? "Read fewer rows or groups, or raise the memory limit."
        case .invalidValue, .typeMismatch, .outOfRange, .divisionByZero:
            if error.hint == nil { error.hint = "Check the value, or cast it: CAST(x AS type), TRY_CAST(x AS type)." }
        case .syntax:
            if error.hint == nil { error.hint = "docs/reference/differences.md lists what is not supported." }
        case .notSupported: error.hint = error.hint ?? "docs/reference/differences.md lists what is not supported."
        case .grouping:
            error.hint =
                error.hint
                ?? (error.shows(.ungroupedColumn)
                    ? "Add the column to GROUP BY, or aggregate it."
                    : "Compute it in a sub-select, or filter by HAVING or QUALIFY.")
        case .ambiguousName: error.hint = error.hint ?? "Qualify the name with its relation."
        case .undefinedObject, .undefinedSchema: error.hint = error.hint ?? "SHOW SCHEMAS and SHOW TABLES list what there is."
        default: break
        }
        return error
    }

    private func explainRelation(_ error: inout LeibrixError) {
        guard let name = error.missingRelation else { return }
        let names = context.names.datasets.map(\.description) + context.tableCatalog.tables.map(\.name)
        error.message = "relation \"\(name)\" does not exist"
        let last = name.split(separator: ".").last.map(String.init) ?? name
        if name == last, let object = context.server.streams?.object(last), let failure = StreamHost.failure(of: object) {
            let position = error.position
            error = failure
            error.position = position
            return
        }
        if name == last, let object = context.server.streams?.object(last), object.kind != .view {
            let what = object.kind.rawValue.lowercased()
            error = LeibrixError(
                .streamNotSupported, "\(what) \"\(last)\" has no rows that a SELECT could read",
                hint: object.kind == .source
                    ? "CREATE MATERIALIZED VIEW … AS SELECT … FROM \(last) keeps rows; CREATE STREAM and SUBSCRIBE show them as they come."
                    : "SUBSCRIBE \(last) shows rows as they come; CREATE MATERIALIZED VIEW … AS SELECT * FROM \(last) keeps them.",
                position: error.position)
            return
        }
        for dataset in context.names.datasets where !dataset.isPublic && [dataset.name, "\(dataset)"].contains(name) {
            guard var notReady = context.datasets?.notReady(dataset.key) else { continue }
            notReady.position = error.position
            error = notReady
            return
        }
        if name == last, context.datasets?.datasetNames.contains(last) == true {
            // It is known and not published: no epoch of it is READY.
            let position = error.position
            error =
                context.datasets?.notReady(last)
                ?? LeibrixError(
                    .notReady, "dataset \"\(last)\" is not ready: none of its epochs is READY yet",
                    hint: "SHOW LOADS tells how far it is; SHOW EPOCHS FROM \(last) why a load failed.")
            error.position = position
            return
        }
        error.hint = suggestion(for: last, among: names, what: "relations") ?? error.hint ?? "CREATE TABLE or CREATE DATASET makes one."
    }

    private func explainColumn(_ error: inout LeibrixError) {
        error.hint = error.hint ?? "Name a column of a relation in FROM."
        guard let name = error.missingColumn else { return }
        error.message = "column \"\(name)\" does not exist"
    }
}
