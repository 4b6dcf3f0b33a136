// Saves the statements from which a database has learned, and has the `Learner` go through them after a restart, or
// when they come from another worker:
//
//   waiting ── planned ──> reported to the advisor of stored subqueries ── its builds have ended ──> warmed up
//      ▲───────────────────── its datasets are not ready, or its rows were not stored yet ───────────────┘
//
// The scheduler's tidying is its clock, and it has one background job at a time.
internal import Acceleration
internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import QueryChecks
internal import QueryRouter
internal import Recipes
internal import Scheduling
internal import StoredSubqueries

final class RecipeKeeper: Sendable {
    private enum Step {
        case report([Recipe])
        case warmUp(Recipe)
        case save
    }

    private struct State {
        var book: RecipeBook
        var indexes: [String: [JSON]]
        var waiting: [Recipe]
        var reported: [Recipe] = []
        var rounds: Int = 0
        var roundAt: Int = 0
        var savesAt: Int
        var hasChanged: Bool = false
        /// Grows with each run that the book notes.
        var version: Int = 0
        var isBusy: Bool = false

        mutating func nextStep(at now: Int, isBuilding: Bool) -> Step? {
            if !reported.isEmpty { return isBuilding ? nil : .warmUp(reported.removeFirst()) }
            if hasChanged, now >= savesAt { return .save }
            guard !waiting.isEmpty, now >= roundAt, rounds < RecipeKeeper.roundsMax else { return nil }
            (rounds, roundAt) = (rounds + 1, now + 1 << rounds)
            return .report(exchange(&waiting, with: []))
        }
    }

    private static let saveSeconds: Int = 30
    private static let pacedDelaySeconds: Int = 3
    /// The pauses double, so datasets have about half an hour to become ready.
    private static let roundsMax: Int = 12
    /// One subquery may take the credit of another, inside or around it.
    private static let buildRoundsMax: Int = 3

    private let file: RecipeFile
    private let replay: RecipeReplay
    private let reruns: Reruns
    private let restored: Counter
    /// The previous process ended during a replay. Other workers still have the statement that may have caused that.
    private let refusesOthers: Bool
    /// A tenant that resumes may leave again after one page. So it takes one step a second, and not at once.
    private let isPaced: Bool
    private let state: Lock<State>

    init(_ file: RecipeFile, _ replay: RecipeReplay, isPaced: Bool, _ metrics: MetricsRegistry) {
        (self.file, self.replay, reruns) = (file, replay, replay.learner.reruns)
        self.isPaced = isPaced
        restored = metrics.counter(
            "leibrix_recipes_restored_total", "Saved or received statements that ran in the background.")
        var saved: RecipeFile.Contents = RecipeFile.Contents()
        do throws(LeibrixError) { saved = try file.read() } catch {
            Log.warning("recipes.ignored", .text("path", file.path), .text("error", error.message))
        }
        reruns.restore(distrusted: saved.distrusted)
        refusesOthers = saved.isReplaying
        let book: RecipeBook = RecipeBook(saved.recipes)
        let trusted: [Recipe] = book.worthKeeping(atSeconds: Self.wallSeconds).filter {
            saved.distrusted[$0.name] == nil
        }
        state = Lock(
            State(
                book: book, indexes: saved.indexes, waiting: trusted,
                roundAt: isPaced ? Self.now + Self.pacedDelaySeconds : 0, savesAt: Self.now + Self.saveSeconds,
                hasChanged: saved.isReplaying))
    }

    private static var now: Int { Int(Scheduler.now / 1_000_000_000) }
    private static var wallSeconds: Int { Int(Clock.system.wallMicros() / 1_000_000) }

    /// After an accelerated run.
    func note(_ cost: RecipeBook.Run, of run: ShapeRun, _ statement: ClientStatement) {
        let shape: Shape = run.statement.shape
        guard state.withLock({ $0.book.wants(cost, of: shape) }), let sample = statement.sample else { return }
        let now: Int = Self.wallSeconds
        state.withLock { state in
            state.book.add(cost, sample, of: shape, atSeconds: now) { (run.name, statement.savedSettings) }
            (state.hasChanged, state.version) = (true, state.version + 1)
        }
    }

    var version: Int { state.withLock { $0.version } }

    /// The most beneficial first.
    var trusted: [Recipe] {
        let (distrusted, now): ([ShapeName: Distrust], Int) = (reruns.distrusted, Self.wallSeconds)
        return state.withLock { $0.book }.worthKeeping(atSeconds: now).filter { distrusted[$0.name] == nil }
    }

    /// Learns from another worker's recipes as from saved ones.
    func adopt(_ recipes: [Recipe]) {
        guard !refusesOthers else { return }
        let (distrusted, now): ([ShapeName: Distrust], Int) = (reruns.distrusted, Self.wallSeconds)
        state.withLock { state in
            let new: [Recipe] = recipes.filter { distrusted[$0.name] == nil && state.book.adopt($0, atSeconds: now) }
            guard !new.isEmpty else { return }
            let names: Set<ShapeName> = Set(new.map(\.name))
            let all: [Recipe] = new + state.waiting.filter { !names.contains($0.name) }
            state.waiting = Array(all.prefix(RecipeLimits.recipesMax))
            (state.rounds, state.roundAt, state.hasChanged) = (0, 0, true)
        }
    }

    func tick() {
        let (now, isBuilding): (Int, Bool) = (Self.now, replay.learner.subqueries?.hasBuilds == true)
        let hasNewDistrust: Bool = reruns.takeDistrustChange()
        let step: Step? = state.withLock { state in
            if hasNewDistrust { (state.hasChanged, state.savesAt) = (true, now) }
            guard !state.isBusy, let step = state.nextStep(at: now, isBuilding: isBuilding) else { return nil }
            state.isBusy = true
            return step
        }
        guard let step else { return }
        let isQueued: Bool = reruns.runner.submit(.demandReport, learning: LearningItem(.restore)) { [self] job in
            perform(step, job)
            state.withLock { $0.isBusy = false }
            if !isPaced { tick() }
        }
        if !isQueued { state.withLock { $0.isBusy = false } }
    }

    /// When `tick` next has something to do.
    var nextTickMS: Int? {
        let now: Int = Self.now
        return state.withLock { state in
            if state.isBusy || !state.reported.isEmpty { return 0 }
            let hasRound: Bool = !state.waiting.isEmpty && state.rounds < Self.roundsMax
            let times: [Int?] = [state.hasChanged ? state.savesAt : nil, hasRound ? state.roundAt : nil]
            return times.compactMap(\.self).min().map { max($0 - now, 0) * 1_000 }
        }
    }

    /// Once no job runs.
    func close() {
        if reruns.takeDistrustChange() || state.withLock({ $0.hasChanged }) { save() }
    }

    private func perform(_ step: Step, _ job: BackgroundJob) {
        switch step {
        case .save: save()
        case .report(let recipes):
            // A statement that crashes the server must not do so at each start, in whichever round it runs.
            save(without: Set(recipes.map(\.name)))
            replay.reportSubqueries(of: recipes.filter(\.readsStoredSubquery), job)
            state.withLock { $0.reported = recipes }
        case .warmUp(let recipe):
            let (indexes, rounds): ([String: [JSON]], Int) = state.withLock { ($0.indexes, $0.rounds) }
            switch replay.warmUp(recipe, indexes: indexes, needsStoredRows: rounds < Self.buildRoundsMax, job) {
            case .complete: restored.add()
            case .tooEarly: state.withLock { $0.waiting.append(recipe) }
            case .refused:
                Log.info("recipe.refused", .text("tenant", reruns.runner.tenant), .text("user", recipe.name.role))
                state.withLock { $0.book.remove(recipe.name.shape) }
            }
        }
    }

    private func save(without running: Set<ShapeName> = []) {
        let current: [String: [JSON]] = replay.learner.accelerator.tableIndexes(tenant: reruns.runner.tenant)
        let (now, wallSeconds): (Int, Int) = (Self.now, Self.wallSeconds)
        var contents: RecipeFile.Contents = RecipeFile.Contents()
        (contents.distrusted, contents.isReplaying) = (reruns.distrusted, !running.isEmpty)
        (contents.recipes, contents.indexes) = state.withLock { state in
            (state.hasChanged, state.savesAt) = (!running.isEmpty, running.isEmpty ? now + Self.saveSeconds : now)
            // The accelerator forgets a table that is idle.
            state.indexes = state.indexes.merging(current) { $1 }.filter { !$1.isEmpty }
            let recipes: [Recipe] = state.book.worthKeeping(atSeconds: wallSeconds)
            return (recipes.filter { !running.contains($0.name) }, state.indexes)
        }
        guard contents != RecipeFile.Contents() || Files.exists(file.path) else { return }
        do throws(LeibrixError) { try file.write(contents) } catch {
            Log.warning("recipes.unsaved", .text("path", file.path), .text("error", error.message))
        }
    }
}
