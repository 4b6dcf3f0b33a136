// Hands the host what the first two phases of a run have found, row by row: the selection, the ids of a value, or the
// numbers of groups. lbx_kernel_ids.h says how it asks for each.
internal import CScanKernels

struct RowListing {
    private let part: Part
    private var host: Host { part.team.host }

    /// nil for a request that sorts.
    init?(_ part: Part) {
        guard part.run.request.measures.allSatisfy({ $0.kind == .distinct }) else { return nil }
        self.part = part
    }

    func emit() throws(KernelError) {
        guard part.rowCount > 0 else { return }
        if let measure = part.run.request.measures.first {
            try emitIds(of: measure.input)
        } else {
            try part.run.request.keys.isEmpty ? emitSelections() : emitGroups()
        }
    }

    private func emitSelections() throws(KernelError) {
        for piece in part.pieces {
            let bits = part.team.workers[0].bitmap(rows: piece.scan.rows)
            piece.rows.write(to: bits)
            try host.emit(bits, step: piece.scan.index, count: piece.rows.count)
        }
    }

    private func emitIds(of input: Input) throws(KernelError) {
        let numbering = try Numbering(input, part)
        try unsafe host.emit(numbering.description)
        try part.forEachBlock { (block, piece, worker, _) throws(KernelError) in
            _ = try numbering.read(block, of: piece, worker, into: worker.ids)
            try host.emit(worker.ids, step: piece.offset + block.position, count: block.count)
        }
    }

    private func emitGroups() throws(KernelError) {
        let (grouping, worker) = (try Grouping(part), part.team.workers[0])
        var description = unsafe lbx_kernel_numbering()
        unsafe description.count = UInt32(grouping.count)
        try unsafe host.emit(description)
        for piece in part.pieces {
            try worker.enter(piece.scan)
            try piece.rows.forEachBlock(worker) { (block) throws(KernelError) in
                let numbers = try grouping.read(block, of: piece, worker).numbers
                try host.emit(numbers, step: piece.offset + block.position, count: block.count)
            }
        }
    }
}
