// Running a portal: rows, COPY in either direction, and the tag at the end.
internal import Base
internal import Columnar
internal import Doorway
internal import Reactor
internal import ValueFormats

extension PostgresConnection {
    /// Runs a portal, or goes on with it. `rowsMax` 0 is all rows; `describes` sends RowDescription first.
    func run(_ portal: Portal, rowsMax: Int, describes: Bool) throws(LeibrixError) -> Step<Void> {
        guard let session else { return .done }
        if recoder != nil {
            try refuseBinaryCopy(portal)
            // Planning it again may replace a description that has not been sent.
            let offset: Int = unsent?.descriptionRange?.lowerBound ?? output.count
            recoder?.expectRows(of: portal, from: offset)
        }
        switch portal.statement.outcome {
        case .empty: return .done(output.emptyQueryResponse())
        case .command:
            try refuseRerun(portal)
            guard !portals.hasNamed || session.movement(portal.statement) == nil else { break }
            return try answer(portal, session, rowsMax: 0, describes: false)
        case .rows(let columns) where portal.arrow != nil:
            try refuseRerun(portal)
            return .goesOn { [self] () async throws(LeibrixError) in
                try await copyOut(portal, portal.arrow ?? .rows, context.flightColumns(columns))
            }
        case .rows where portal.execution == nil && !portal.isFinished: return try answer(portal, session, rowsMax: rowsMax, describes: describes)
        default: break
        }
        return .goesOn { [self] () async throws(LeibrixError) in try await transfer(portal, rowsMax: rowsMax) }
    }

    /// The first run of a command or a query. Where the answer is at hand and small it is written at once.
    private func answer(_ portal: Portal, _ session: any DoorSession, rowsMax: Int, describes: Bool)
        throws(LeibrixError) -> Step<Void>
    {
        let replanning = describes ? Replanning() : replanningOfUnsent
        switch try session.executeErased(portal.statement, parameters: portal.parameters, replanning: replanning) {
        case .done(let execution):
            if try writeFew(portal, execution, rowsMax: rowsMax, describes: describes) { return .done(writeEnd(portal)) }
            return .goesOn { [self] () async throws(LeibrixError) in try await sendRest(portal, rowsMax: rowsMax) }
        case .goesOn(let rest):
            return .goesOn { [self] () async throws(LeibrixError) in
                let execution = try await rest()
                portal.execution = execution
                if let fresh = execution.replanned { try adopt(fresh, in: portal, isDescribed: !describes) }
                if try writeFew(portal, execution, rowsMax: rowsMax, describes: describes) {
                    return await complete(portal)
                }
                try await sendRest(portal, rowsMax: rowsMax)
            }
        }
    }

    /// Gives a portal its execution. True where that has ended; otherwise the first batch may be left in the portal.
    private func writeFew(_ portal: Portal, _ execution: any DoorExecution, rowsMax: Int, describes: Bool)
        throws(LeibrixError) -> Bool
    {
        portal.execution = execution
        if describes, case .rows(let columns) = portal.statement.outcome {
            output.rowDescription(columns, portal.formats, context)
        }
        while rowsMax == 0 {
            switch try execution.poll() {
            case .end:
                portal.isFinished = true
                return true
            case .unknown: return false
            case .batch(let batch):
                if batch.rowCount == 0 || !portal.statement.describesRows { continue }
                let isSmall = batch.rowCount <= DirectRows.rowsMax && output.count < DoorLimits.outputBytes
                guard isSmall, context.isUsual, DirectRows.append(batch, portal.formats, to: output) else {
                    (portal.batch, portal.row) = (batch, 0)
                    return false
                }
                portal.rowsSent += batch.rowCount
            }
        }
        return false
    }

    private func sendRest(_ portal: Portal, rowsMax: Int) async throws(LeibrixError) {
        if !portal.statement.describesRows {
            try await drain(portal)
        } else if try await sendRows(portal, rowsMax: rowsMax, layout: .dataRows) {
            return output.portalSuspended()
        }
        await complete(portal)
    }

    /// More rows of a portal that has begun, MOVE, and COPY.
    private func transfer(_ portal: Portal, rowsMax: Int) async throws(LeibrixError) {
        switch portal.statement.outcome {
        case .empty, .command, .rows:
            if let (name, rows) = session?.movement(portal.statement), let moved = portals[name], moved.statement.describesRows {
                portal.isFinished = true
                return output.commandComplete("MOVE \(try await skip(rows ?? .max, of: moved))")
            }
            _ = try await begin(portal)
            try await sendRest(portal, rowsMax: rowsMax)
        case .copyOut(let format, let columns):
            try refuseRerun(portal)
            if let arrow = format.arrow { return try await copyOut(portal, arrow, columns) }
            try await copyOut(portal, format, columns)
        case .copyIn(let format, let columns):
            try refuseRerun(portal)
            try await copyIn(portal, format, columns)
        }
    }

    /// The recoder knows no types of its rows, and would change the bytes of a number that happen to be UTF-8.
    private func refuseBinaryCopy(_ portal: Portal) throws(LeibrixError) {
        let isBinary: Bool =
            switch portal.statement.outcome {
            case .copyOut(let format, _), .copyIn(let format, _): format.kind == .binary && format.arrow == nil
            default: false
            }
        guard isBinary else { return }
        throw LeibrixError(
            .notSupported, "binary COPY is not supported with this client_encoding",
            hint: "SET client_encoding TO 'UTF8', or use the text format.")
    }

    private func refuseRerun(_ portal: Portal) throws(LeibrixError) {
        guard portal.execution == nil, !portal.isFinished else {
            throw LeibrixError(.notReady, "portal cannot be run again", hint: "Bind the statement anew.")
        }
    }

    private func begin(_ portal: Portal) async throws(LeibrixError) -> (any DoorExecution)? {
        if portal.execution == nil, !portal.isFinished {
            portal.execution = try await session?.executeErased(
                portal.statement, parameters: portal.parameters, replanning: nil
            ).finished()
        }
        return portal.execution
    }

    /// Commands have no rows, but end when `next` says so.
    private func drain(_ portal: Portal) async throws(LeibrixError) {
        while try await portal.execution?.next() != nil {}
        portal.isFinished = true
    }

    private func complete(_ portal: Portal) async {
        await absorb()
        writeEnd(portal)
    }

    /// Notices and the command tag.
    private func writeEnd(_ portal: Portal) {
        output.report(notices: portal.execution?.takeNotices() ?? [])
        let rows = portal.rowsSent
        portal.rowsSent = 0
        commandTagOffset = output.count
        // What is copied out may be a change, which has another tag.
        if case .copyOut = portal.statement.outcome { return output.commandComplete("COPY \(rows)") }
        output.commandComplete(portal.execution?.commandTag(rows: rows) ?? "SELECT \(rows)")
    }

    // MARK: - Rows

    /// True when `rowsMax` rows were sent and there may be more.
    private func sendRows(_ portal: Portal, rowsMax: Int, layout: RowEncoder.Layout) async throws(LeibrixError) -> Bool
    {
        var left = rowsMax == 0 ? Int.max : rowsMax
        while true {
            if left == 0 { return true }
            guard let batch = try await currentBatch(portal) else { return false }
            let end = min(batch.rowCount, left == .max ? .max : portal.row + left)
            let encoder = encoder(portal, batch, layout)
            let next = try encoder.encode(batch, from: portal.row, to: end, into: output)
            left -= left == .max ? 0 : next - portal.row
            portal.rowsSent += next - portal.row
            portal.row = next
            if next == batch.rowCount { portal.batch = nil }
            try await flushIfFull()
        }
    }

    /// How many there were.
    private func skip(_ rows: Int, of portal: Portal) async throws(LeibrixError) -> Int {
        _ = try await begin(portal)
        var left = rows
        while left > 0, let batch = try await currentBatch(portal) {
            let count = min(left, batch.rowCount - portal.row)
            (left, portal.row) = (left - count, portal.row + count)
            if portal.row == batch.rowCount { portal.batch = nil }
        }
        return rows - left
    }

    private func currentBatch(_ portal: Portal) async throws(LeibrixError) -> Batch? {
        if let batch = portal.batch { return batch }
        guard !portal.isFinished, let execution = portal.execution else { return nil }
        if execution.mayWait { try await flush() }
        repeat { portal.batch = try await next(execution) } while portal.batch?.rowCount == 0
        portal.row = 0
        portal.isFinished = portal.batch == nil
        return portal.batch
    }

    private func next(_ execution: any DoorExecution) async throws(LeibrixError) -> Batch? {
        switch try execution.poll() {
        case .batch(let batch): batch
        case .end: nil
        case .unknown: try await execution.next()
        }
    }

    private func encoder(_ portal: Portal, _ batch: Batch, _ layout: RowEncoder.Layout) -> RowEncoder {
        if let encoder = portal.encoder, encoder.suits(batch.rowCount) { return encoder }
        let encoder = RowEncoder(formats: portal.formats, layout: layout, rows: batch.rowCount, context: context)
        portal.encoder = encoder
        return encoder
    }

    // MARK: - COPY

    private func copyOut(_ portal: Portal, _ format: CopyFormat, _ columns: [ResultColumn]) async throws(LeibrixError) {
        let layout = CopyLayout(format, columns: columns)
        let formats = [WireFormat](repeating: layout.wireFormat, count: columns.count)
        let copying = Portal(statement: portal.statement, parameters: portal.parameters, formats: formats)
        copying.execution = try await begin(portal)
        output.copyResponse("H", binary: format.kind == .binary, columns: columns.count)
        layout.appendHeader(columns, to: output)
        _ = try await sendRows(copying, rowsMax: 0, layout: .copy(layout))
        layout.appendTrailer(to: output)
        output.copyDone()
        portal.rowsSent = copying.rowsSent
        portal.isFinished = true
        await complete(portal)
    }

    /// Each of Arrow's messages is one CopyData.
    private func copyOut(_ portal: Portal, _ arrow: CopyFormat.Arrow, _ columns: [ResultColumn])
        async throws(LeibrixError)
    {
        // Flight SQL sends warnings in a header, before the rows.
        if arrow == .rows { output.report(notices: try await begin(portal)?.takeNotices() ?? []) }
        output.copyResponse("H", binary: true, columns: columns.count)
        output.message("d") { $0.append(bytes: ArrowMessage.schema(columns)) }
        let body = ByteBuffer()
        // Twice what fitted last: wide rows are not measured again and again.
        var rowsMax = Int.max
        while let batch = try await currentBatch(portal) {
            let wanted = (portal.row..<batch.rowCount).prefix(rowsMax)
            let (head, rows) = try ArrowMessage.prefix(of: batch, wanted, as: columns, context, body: body)
            output.message("d") { out in
                out.append(bytes: head)
                out.append(0..<body.count, of: body)
            }
            (portal.row, portal.rowsSent) = (portal.row + rows, portal.rowsSent + rows)
            if portal.row == batch.rowCount { (portal.batch, rowsMax) = (nil, .max) } else { rowsMax = 2 * rows }
            try await flushIfFull()
        }
        output.message("d") { $0.append(bytes: ArrowMessage.end) }
        output.copyDone()
        portal.isFinished = true
        await complete(portal)
    }

    private func copyIn(_ portal: Portal, _ format: CopyFormat, _ columns: [ResultColumn]) async throws(LeibrixError) {
        guard let execution = try await begin(portal) else { return }
        output.copyResponse("G", binary: format.kind == .binary, columns: columns.count)
        machine.copyInBegan()
        try await flush()
        do throws(LeibrixError) {
            try await takeCopyData(execution, CopyReader(format, columns: columns, context: context))
        } catch {
            machine.copyInEnded()
            throw error
        }
        machine.copyInEnded()
        try await drain(portal)
        await complete(portal)
    }

    private func takeCopyData(_ execution: any DoorExecution, _ reader: CopyReader) async throws(LeibrixError) {
        var reader = reader
        while true {
            // Clients send a message a row: those that are there are read together.
            reader.gather(input)
            if reader.waiting >= DoorLimits.copyBytesAtOnce { try await copy(&reader, execution, all: false) }
            let action: ConnectionMachine.Action?
            if let ready = readyAction() {
                action = ready
            } else {
                try reader.read()
                action = try await nextAction()
            }
            switch action {
            case .copyData(let bytes): reader.gather(bytes)
            case .copyDone:
                try reader.finish()
                try await copy(&reader, execution, all: true)
                for warning in reader.warnings { output.report(warning, .warning) }
                return try await execution.endCopy()
            case .copyFail(let error): throw error
            case .ignore: continue
            case .fail(let error):
                output.report(error, .fatal)
                try? await flush()
                isBroken = true
                throw error
            default:
                isBroken = true
                throw LeibrixError(.io, "the client left during COPY")
            }
        }
    }

    private func copy(_ reader: inout CopyReader, _ execution: any DoorExecution, all: Bool) async throws(LeibrixError)
    {
        try reader.read()
        for rows in reader.take(all: all) {
            switch rows {
            case .batch(let batch): try await execution.copy(batch)
            case .values(let values): try await execution.copy(values)
            }
        }
    }
}
