// What a field is, judged by a sample of its values. Names only settle what values cannot: 1 to 5 may be stars or
// pieces. A number is an amount, and so is summed, only on positive evidence.
import { isInteger, kindOf } from "../../lib/columns";
import { Field, isNumber, TimeEncoding } from "./fields";
import { correlation, determines, isEquivalent, mean, quantile, Sample, share } from "./sample";

export type Role =
  | "empty"
  | "time"
  /** Identifies something: never summed or averaged. */
  | "key"
  /** A whole number that names a group, or of which nothing better is known. */
  | "code"
  | "coordinate"
  /** Adds up over rows. */
  | "amount"
  /** A price, level or ratio: averaged. */
  | "rate"
  | "category";

export interface Classified extends Sample {
  role: Role;
}

/** `userID` and `User Id` give "user id". */
export const words = ({ column, path }: Field) =>
  (path?.at(-1) ?? column)
    .replace(/(\p{Ll})(\p{Lu})/gu, "$1 $2")
    .toLowerCase()
    .replace(/[^\p{L}\p{N}%]+/gu, " ")
    .trim();

const named = (pattern: RegExp) => (field: Field) => pattern.test(words(field));
const anyWord = (list: string) => named(new RegExp(`\\b(${list.replaceAll(" ", "|")})\\b`));

export const isNamedKey = named(
  /(\b(no|nr|num|account|sku|index|idx)|(?<!pa|val|\bb|gr|liqu|ac|cov|hybr|flu)id|key|number|nummer)$|^(id|unnamed)\b/,
);
export const isNamedCode = named(/(code|zip|plz|phone|\b(fips|status|type|version|class|rank|district|ward))$/);
const isNamedCalendar = anyWord("quarter month week weekday day hour minute");
const isNamedYear = anyWord("year yr jahr ano anno");
const isNamedTime = named(/time|date|\b(ts|at|epoch|created|updated)\b/);
const isNamedCoordinate = named(/\b(lat|lon|lng|long|coord\w*|easting|northing)\b|latitude|longitude|^[xy]$/);
export const isNamedLatency = anyWord("latency duration elapsed delay ms millis seconds");
export const isNamedPrice = named(/price|preis|prix|precio/);
export const isNamedQuantity = named(/quantit|menge|cantidad|\b(qty|units)$/);
export const isNamedMoney = named(/revenue|sales|amount|total|extended|umsatz|betrag|montant|importe/);
const isNamedSum = anyWord("profit costs? freight fare tips? fees? spend charges? volume count distance");
const isNamedAverage = anyWord("avg average mean median min max per pct percent percentage rate ratio");
const isNamedLevel = anyWord(
  "score rating age discount temp temperature speed wind pressure humidity salary balance pop population " +
    "open high low close depth height length weight mass tenure time",
);
/** `visits` counts something, and a key's name is singular. */
const isNamedPlural = named(/\p{L}{3}[^csiu\d ]s$/u);

const YEAR_SECONDS = 365.25 * 86_400;

/** How the values could be read as times. A page may choose any such field; `isTime` says which are by default. */
function timeEncoding({ field, texts, sorted }: Sample, now: number): TimeEncoding | undefined {
  if (field.time || !texts.length) return field.time;
  if (!isNumber(field)) {
    if (share(texts, (text) => /^\d{4}-(0[1-9]|1[0-2])$/.test(text)) > 0.95) return "month";
    return share(texts, (text) => /^\d{4}-\d\d-\d\d([T ][\d:.]+(Z|[+-][\d:]+)?)?$/.test(text)) > 0.95
      ? "iso"
      : undefined;
  }
  const mostly = (test: (value: number) => boolean) => share(sorted, test) > 0.98;
  const within = (value: number, least: number, most: number) => value >= least && value <= most;
  const isYear = (value: number) => Number.isInteger(value) && within(value, 1700, 2100);
  const isMonth = (value: number) => isYear(Math.floor(value / 100)) && within(value % 100, 1, 12);
  const isEpoch = (seconds: number) => within(seconds, 20 * YEAR_SECONDS, now / 1_000 + 5 * YEAR_SECONDS);
  if (mostly(isYear)) return "year";
  if (mostly(isMonth)) return "yyyymm";
  if (mostly((value) => isMonth(Math.floor(value / 100)) && within(value % 100, 1, 31))) return "yyyymmdd";
  if (mostly(isEpoch)) return "seconds";
  return mostly((value) => isEpoch(value / 1_000)) ? "milliseconds" : undefined;
}

function isTime(sample: Sample, rows: number): boolean {
  const { field, sorted } = sample;
  if (!field.time || !isNumber(field)) return !!field.time;
  if (isNamedYear(field) || isNamedTime(field)) return true;
  if (isNamedKey(field) || isNamedCode(field) || isNamedMoney(field)) return false;
  const distinct = [...new Set(sorted)];
  if (field.time === "seconds" || field.time === "milliseconds") {
    // Serial numbers of this size are close together.
    return quantile(sample, 0.02) >= 1e9 && quantile(sample, 0.98) - quantile(sample, 0.02) > Math.max(3_600, 2 * rows);
  }
  if (field.time !== "year") return distinct.length > 2;
  const steps = distinct.slice(1).map((value, index) => value - distinct[index]);
  const least = Math.min(...steps);
  return steps.length > 0 && least <= 10 && share(steps, (step) => step === least) >= 0.7 && distinct.at(-1)! >= 1950;
}

/** Amounts have a long tail of large values. Keys are spread evenly, and levels lie around their middle. */
function hasLongTail(sample: Sample): boolean {
  const [low, median, high] = [0.02, 0.5, 0.98].map((fraction) => quantile(sample, fraction));
  return high > 2.5 * Math.abs(median) && high - median > 2.2 * (median - low);
}

/** Each row is close to the one before, as a stock's price or a sensor's reading is. */
const isLevelSeries = ({ numbers }: Sample) => correlation(numbers.slice(1), numbers.slice(0, -1)) > 0.95;

/** A count is about as often 417 as 418. Postcodes and flight numbers recur far more often than their neighbours. */
function isPickedFromList(numbers: number[]): boolean {
  const counts = new Map<number, number>();
  for (const number of numbers) counts.set(number, (counts.get(number) ?? 0) + 1);
  let [equalPairs, neighbourPairs] = [0, 0];
  // Small and round numbers are frequent in amounts too.
  for (const [number, count] of [...counts].filter(([value]) => value > 10 && value % 5)) {
    equalPairs += count * (count - 1);
    neighbourPairs += count * (counts.get(number + 1) ?? 0);
  }
  return equalPairs >= 40 && equalPairs > 1.8 * neighbourPairs;
}

function wholeNumberRole(sample: Sample, others: Sample[], rows: number): Role {
  const { numbers, sorted, texts, filled } = sample;
  const [least, most] = [sorted[0], sorted.at(-1)!];
  if (texts.length <= Math.min(12, filled / 2)) return "code";
  const ascends = share(numbers.slice(1), (value, index) => value >= numbers[index]) > 0.98;
  if (ascends || (texts.length === filled && most - least < 3 * rows)) return "key";
  if (others.some((other) => !isNumber(other.field) && !other.field.time && isEquivalent(sample, other))) return "key";
  const hasOneWidth = String(quantile(sample, 0.02)).length === String(quantile(sample, 0.98)).length;
  const isRound = share(sorted, (value) => value % 5 === 0) > 0.6;
  const middle = new Set(sorted.slice(sorted.length / 4, (3 * sorted.length) / 4));
  const isDense = middle.size > 0.5 * (quantile(sample, 0.75) - quantile(sample, 0.25));
  if (!isRound && isPickedFromList(sorted)) return "code";
  if (least < 0) return "rate";
  // Counts from 1 look just like the keys of a table whose first rows are the popular ones.
  const mayBeKey = isDense && least > 0 && !isNamedPlural(sample.field);
  if (hasLongTail(sample) && !hasOneWidth) return mayBeKey ? "code" : "amount";
  const spread = (from: number, to: number) => quantile(sample, to) - quantile(sample, from);
  const isEven = [0.1, 0.3, 0.5, 0.7].every(
    (from) => Math.abs(spread(from, from + 0.2) / spread(0.1, 0.9) - 0.25) < 0.06,
  );
  return isEven || (hasOneWidth && most >= 10_000 && !isRound && texts.length < 0.9 * filled) ? "code" : "rate";
}

/** Two neighbouring columns of precise degrees. */
function isCoordinatePair(sample: Sample, others: Sample[]): boolean {
  const isDegrees = (one?: Sample) =>
    !!one?.sorted.length &&
    Math.max(-one.sorted[0], one.sorted.at(-1)!) <= 180 &&
    Math.abs(mean(one.numbers)) > 2 &&
    share(one.texts, (text) => /\.\d{4}/.test(text)) > 0.8 &&
    quantile(one, 0.9) - quantile(one, 0.1) < 0.3 * Math.abs(mean(one.numbers));
  const place = others.indexOf(sample);
  return isDegrees(sample) && (isDegrees(others[place - 1]) || isDegrees(others[place + 1]));
}

/** Whatever its name: no amount has each number of a range exactly once. */
const isRowNumber = ({ sorted, texts, filled }: Sample, rows: number) =>
  filled >= 100 && texts.length === filled && sorted.at(-1)! - sorted[0] < 1.1 * rows && sorted[0] <= 0.1 * rows;

const standsFor = (sample: Sample, key: Sample) =>
  isNamedKey(key.field) && sample.texts.length > 25 && determines(sample, key) && determines(key, sample);

/** An order's total in each of its lines. */
const isOwnedBy = (sample: Sample, key: Sample) =>
  isNamedKey(key.field) &&
  words(sample.field).startsWith(`${words(key.field).split(" ")[0]} `) &&
  determines(key, sample);

function numberRole(sample: Sample, others: Sample[], rows: number): Role {
  const { field, sorted, texts } = sample;
  const isWhole = sorted.every(Number.isInteger);
  const hasUnit = (unit: RegExp) => !!field.isNumberText && texts.some((text) => unit.test(text));
  if (hasUnit(/%/)) return "rate";
  if ((isWhole && isNamedKey(field)) || (isInteger(field) && isRowNumber(sample, rows))) return "key";
  if (field.isNumberText && !hasUnit(/[$€£¥]/) && isNamedCode(field)) return "code";
  if (isWhole && (isNamedCode(field) || (isNamedCalendar(field) && sorted.at(-1)! <= 366))) return "code";
  if (isNamedCoordinate(field) || isCoordinatePair(sample, others)) return "coordinate";
  if (isNamedAverage(field) || isNamedLatency(field)) return "rate";
  if (others.some((other) => isOwnedBy(sample, other))) return "rate";
  if (isNamedMoney(field) || isNamedQuantity(field)) return "amount";
  if (isNamedPrice(field) || isNamedLevel(field)) return "rate";
  if (isNamedSum(field)) return isWhole && others.some((other) => standsFor(sample, other)) ? "key" : "amount";
  const role = isWhole && !hasUnit(/[$€£¥]/) ? wholeNumberRole(sample, others, rows) : undefined;
  if (role && role !== "amount") return role;
  // What another column determines is repeated from the thing that it describes, and a sum would count it many times.
  const isAttribute = others.some((other) => !isNumber(other.field) && determines(other, sample));
  const isInCents = share(sorted, (value) => Math.abs(value * 100 - Math.round(value * 100)) < 1e-4) > 0.9;
  const isAmount = role ?? (isInCents && sorted.at(-1)! > 100 && hasLongTail(sample) && !isLevelSeries(sample));
  return isAmount && !isAttribute ? "amount" : "rate";
}

/** The column after a year's, if it has months. */
function monthColumn(year: Sample, next?: Sample): string | undefined {
  if (year.field.time !== "year" || !next || next.field.path || next.field.join !== year.field.join) return undefined;
  const isMonths = next.sorted[0] >= 1 && next.sorted.at(-1)! <= 12 && next.sorted.every(Number.isInteger);
  const isSure = next.texts.length === 12 || words(next.field) === "month";
  return isMonths && isSure && kindOf(next.field) === "number" ? next.field.column : undefined;
}

/** `rows` is how many the sample was drawn from, and `keys` names the fields that a declared key or a join has. */
export function classify(given: Sample[], rows: number, keys: Set<string>, now: number): Classified[] {
  const samples = given
    .map((sample) => ({ ...sample, field: { ...sample.field, time: timeEncoding(sample, now) } }))
    .map((one, index, all) => ({ ...one, field: { ...one.field, monthColumn: monthColumn(one, all[index + 1]) } }));
  const roleOf = (sample: Sample): Role => {
    const { field } = sample;
    if (!sample.filled) return "empty";
    if (isTime(sample, rows)) return "time";
    if (keys.has(field.name)) return "key";
    if (!isNumber(field)) return isNamedKey(field) || /^UUID/i.test(field.type) ? "key" : "category";
    const siblings = samples.filter((other) => other.field.join === field.join);
    return sample.numbers.length ? numberRole(sample, siblings, rows) : "empty";
  };
  return samples.map((sample) => ({ ...sample, role: roleOf(sample) }));
}
