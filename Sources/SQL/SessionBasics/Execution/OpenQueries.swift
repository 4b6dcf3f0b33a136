/// A session's cursors and portals whose queries are still running, and may yet begin to scan a table.
package struct OpenQueries {
    private struct Entry {
        weak var execution: SQLExecution?

        var isRunning: Bool { execution?.hasRowsInEngine == true }
    }

    private var entries: [Entry] = []

    package var isEmpty: Bool { !entries.contains { $0.isRunning } }

    package mutating func add(_ execution: SQLExecution) {
        entries.removeAll { !$0.isRunning }
        entries.append(Entry(execution: execution))
    }
}
