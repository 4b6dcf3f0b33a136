// The primary's slow check of what a restore to the newest state needs. Each step reads one entry and one chunk; before
// each base, and as often as one can be due by time, the chunks are listed.
internal import Base

struct ArchiveScrub: Sendable {
    private let series: Series
    private let chunks: ChunkWriter
    private let options: ArchiveOptions
    private let status: ArchiveStatus
    private var steppedMicros: Int64?
    private var listedMicros: Int64?
    private var lastEntry = 0
    private var lastChunk = ""
    /// Until a new timeline needs none of what was found.
    var hasFoundDamage = false

    init(_ series: Series, _ chunks: ChunkWriter, _ options: ArchiveOptions, _ status: ArchiveStatus) {
        (self.series, self.chunks, self.options, self.status) = (series, chunks, options, status)
    }

    /// Does what is due. `entries` are those from the newest base's first on. Blocks.
    mutating func run(entries: Range<Int>, at now: Int64, isBaseDue: Bool) throws(LeibrixError) {
        let (listed, stepped) = (listedMicros ?? now, steppedMicros ?? now)
        (listedMicros, steppedMicros) = (listed, stepped)
        if isBaseDue || abs(now - listed) >= options.baseMicros {
            try listChunks()
            listedMicros = now
        }
        guard abs(now - stepped) >= options.scrubMicros else { return }
        steppedMicros = now
        try step(entries: entries)
    }

    mutating func listChunks() throws(LeibrixError) {
        let missing = try chunks.forgetMissing()
        if let name = missing.min() { found("\(series.folder)/chunks/\(name)", count: missing.count) }
    }

    private mutating func step(entries: Range<Int>) throws(LeibrixError) {
        let series = series
        if !entries.isEmpty {
            let number = entries.contains(lastEntry + 1) ? lastEntry + 1 : entries.lowerBound
            let entry = try unlessDamaged { () throws(LeibrixError) in try series.entry(number) }
            if entry == nil { found(series.name(ofEntry: number)) }
            lastEntry = number
        }
        guard let name = chunks.stored(after: lastChunk) else { return }
        let bytes: [UInt8]? = try unlessDamaged { () throws(LeibrixError) in try series.chunk(name) }
        lastChunk = name
        guard bytes == nil else { return }
        chunks.forget([name])
        found("\(series.folder)/chunks/\(name)")
    }

    private mutating func found(_ object: String, count: Int = 1) {
        hasFoundDamage = true
        status.noteDamage(object, count: count)
    }
}
