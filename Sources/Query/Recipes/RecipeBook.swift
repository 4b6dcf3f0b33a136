package import QueryChecks

/// The recipes of one database's costliest repeated statements. No I/O and no clock.
package struct RecipeBook: Sendable {
    package struct Run {
        let nanos: Int
        let readsStoredSubquery: Bool
        let readsRollup: Bool
        let readsOnlyDatasets: Bool

        package init(nanos: Int, readsStoredSubquery: Bool, readsRollup: Bool, readsOnlyDatasets: Bool = false) {
            self.nanos = min(nanos, RecipeLimits.nanosMax / 2)
            (self.readsStoredSubquery, self.readsRollup) = (readsStoredSubquery, readsRollup)
            self.readsOnlyDatasets = readsOnlyDatasets
        }
    }

    private var recipes: [Shape: Recipe]

    package init(_ saved: [Recipe] = []) {
        recipes = Dictionary(saved.prefix(RecipeLimits.recipesMax).map { ($0.name.shape, $0) }) { first, _ in first }
    }

    package func wants(_ run: Run, of shape: Shape) -> Bool {
        run.nanos >= RecipeLimits.nanosMin || run.readsStoredSubquery || run.readsRollup || recipes[shape] != nil
    }

    /// `describe` is called for a new shape.
    package mutating func add(
        _ run: Run, _ sample: Recipe.Sample, of shape: Shape, atSeconds now: Int,
        describe: () -> (name: ShapeName, settings: [String: String])
    ) {
        var recipe: Recipe = recipes.removeValue(forKey: shape) ?? makeRecipe(describe(), at: now)
        if !run.readsStoredSubquery {
            recipe.nanos = max(run.nanos, RecipeLimits.nanosMin)
        } else if recipe.runs == 0 {
            // It has never run without the rows, which other statements have earned.
            recipe.nanos = 2 * max(run.nanos, RecipeLimits.nanosMin)
        }
        if recipe.samples.last != sample { recipe.samples = recipe.samples.suffix(1) + [sample] }
        (recipe.runs, recipe.seenAtSeconds) = (min(recipe.runs + 1, RecipeLimits.runsMax), now)
        recipe.missedRuns = recipe.readsStoredSubquery && !run.readsStoredSubquery ? recipe.missedRuns + 1 : 0
        recipe.readsStoredSubquery =
            run.readsStoredSubquery || (recipe.readsStoredSubquery && recipe.missedRuns < RecipeLimits.missedRunsMax)
        (recipe.readsRollup, recipe.readsOnlyDatasets) = (run.readsRollup, run.readsOnlyDatasets)
        recipes[shape] = recipe
    }

    /// Takes another worker's recipe. False if it is not worth keeping, or this book's own is as new and as good.
    package mutating func adopt(_ recipe: Recipe, atSeconds now: Int) -> Bool {
        guard recipe.isWorthKeeping(at: now) else { return false }
        let shape: Shape = recipe.name.shape
        if let own = recipes[shape], own.isWorthKeeping(at: now), own.seenAtSeconds >= recipe.seenAtSeconds,
            own.readsStoredSubquery || !recipe.readsStoredSubquery
        {
            return false
        }
        if recipes[shape] == nil { makeRoom(at: now) }
        recipes[shape] = recipe
        return true
    }

    package mutating func remove(_ shape: Shape) { recipes[shape] = nil }

    /// The most beneficial first.
    package func worthKeeping(atSeconds now: Int) -> [Recipe] {
        recipes.values.filter { $0.isWorthKeeping(at: now) }.sorted { $0.benefit > $1.benefit }
    }

    /// Statements that ran once have a quarter of the places, so they neither push out a dashboard nor starve.
    private mutating func makeRoom(at now: Int) {
        guard recipes.count >= RecipeLimits.recipesMax else { return }
        let unproven: [Shape: Recipe] = recipes.filter { !$1.isWorthKeeping(at: now) }
        let victim: Shape? =
            unproven.count >= RecipeLimits.recipesMax / 4
            ? unproven.min { $0.value.seenAtSeconds < $1.value.seenAtSeconds }?.key
            : recipes.filter { unproven[$0.key] == nil }.min { $0.value.benefit < $1.value.benefit }?.key
        if let victim { remove(victim) }
    }

    private mutating func makeRecipe(_ new: (name: ShapeName, settings: [String: String]), at now: Int) -> Recipe {
        makeRoom(at: now)
        return Recipe(name: new.name, settings: new.settings)
    }
}
