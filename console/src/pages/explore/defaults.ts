// What a relation's page shows when nobody has chosen: measures, dimensions and the time column.
import {
  Classified,
  isNamedCode,
  isNamedLatency,
  isNamedMoney,
  isNamedPrice,
  isNamedQuantity,
  words,
} from "./classify";
import { Field, isNumber } from "./fields";
import { stems } from "./keys";
import { correlation, determines, isEquivalent, mean, share, topShare } from "./sample";
import { Aggregate, Measure, productMeasure, ROWS } from "./state";

const MEASURES = 5;
const SUMS = 3;
const DIMENSIONS = 6;

const best = <T>(items: T[], score: (item: T) => number) => [...items].sort((a, b) => score(b) - score(a));
const fill = ({ filled, codes }: Classified) => filled / (codes.length || 1);
const repeats = ({ texts, filled }: Classified) => texts.length <= filled / 2;
const depth = ({ join }: Field) => join?.split(".").length ?? 0;
const of =
  (aggregate: Aggregate) =>
  ({ field }: Classified): Measure => ({ aggregate, column: field.name });

/** Of figures that move together, such as a day's open, high, low and close, the first in the list. */
function withoutTwins(rates: Classified[]): Classified[] {
  const areTwins = (a: Classified, b: Classified) =>
    a.numbers.length === b.numbers.length && correlation(a.numbers, b.numbers) > 0.995;
  return rates.filter((rate, index) => !rates.slice(0, index).some((earlier) => areTwins(rate, earlier)));
}

/** The last word says what a number is: `loan_amount` is money, and `total_credit_lines` may not be. */
const moneyScore = (field: Field) =>
  2 * Number(isNamedMoney(field)) +
  Number(/total|revenue/.test(words(field))) +
  1.5 * Number(/(amount|total|revenue|sales)$/.test(words(field)));

/** Such as a booking's special requests. It can be summed, but says less than the number of bookings. */
const isOccasional = ({ texts, sorted }: Classified) => texts.length <= 12 && share(sorted, (value) => !value) > 0.25;

/**
 * The first of them ranks the leaderboards, so it is a sum or the count of rows: an average puts rare values on top.
 * Numbers of related tables repeat in many rows, and are never summed.
 */
export function chooseMeasures(all: Classified[], dimensions: Classified[]): Measure[] {
  const own = all.filter(({ field }) => !field.join);
  const amounts = best(
    own.filter(({ role, sorted }) => role === "amount" && sorted.some(Boolean)),
    (one) => moneyScore(one.field) + fill(one),
  );
  const sums = amounts.map(of("sum"));
  const quantity = amounts.find(({ field }) => isNamedQuantity(field));
  const price = all.find(({ field, role }) => role === "rate" && isNamedPrice(field));
  if (quantity && price && !amounts.some(({ field }) => isNamedMoney(field))) {
    sums.unshift(productMeasure(price.field.name, quantity.field.name));
  }
  const isPreferred = (field: Field) => isNamedPrice(field) || isNamedLatency(field) || /close$/.test(words(field));
  const varying = own.filter((one) => one.role === "rate" && one.texts.length > 1 && fill(one) >= 0.1);
  const rates = withoutTwins(best(varying, (one) => Math.round(2 * fill(one)) + Number(isPreferred(one.field))));
  const repeated = own.filter(
    ({ field, role, texts, filled }) =>
      role === "key" && !isNamedCode(field) && texts.length > 25 && texts.length < 0.98 * filled,
  );
  const unique = best(repeated, ({ field }) => Number(/user|cust|visitor/.test(words(field)))).slice(0, 1);
  const latency = rates.filter(({ field }) => isNamedLatency(field)).slice(0, 1);
  const special = [...unique.map(of("unique")), ...latency.map(of("p95"))];
  const plain = [...sums.slice(0, SUMS), ...rates.map(of("avg")), ...sums.slice(SUMS)];
  const [first, ...rest] = plain.slice(0, MEASURES - 1 - special.length);
  if (!first) return [ROWS, ...special];
  const hasMainSum = sums.length > amounts.filter(isOccasional).length;
  const countsFirst = !hasMainSum && dimensions.length > 0;
  return countsFirst ? [ROWS, first, ...rest, ...special] : [first, ...rest, ROWS, ...special];
}

const GROUPING = /categor|countr|region|segment|channel|status|type|brand/;
const CONTACT = /address|street|phone|fax|mail|url|zip|postal|postcode|comment|notes?\b|contact|photo|first ?name/;

function dimensionScore(one: Classified, isLastColumn: boolean): number {
  const { field, role, texts } = one;
  const isWords = role === "category" && mean(texts.map((text) => Number(/\p{L}/u.test(text)))) > 0.5;
  return (
    (!repeats(one) ? -1 : texts.length <= 3 ? 2 : texts.length <= 60 ? 3 : texts.length <= 300 ? 2 : 1) +
    (isWords && !isNamedCode(field) ? 2 : isWords ? 1 : role === "key" ? -1 : 0) +
    3 * fill(one) -
    (topShare(one) > 0.9 ? 2 : topShare(one) > 0.55 && texts.length > 10 ? 1.5 : 0) -
    (mean(texts.map((text) => text.length)) > 60 ? 3 : 0) +
    (GROUPING.test(words(field)) ? 1 : 0) -
    (CONTACT.test(words(field)) ? 4 : 0) +
    // A related table is known by its name, however many there are. An outcome is usually a table's last column.
    (field.join && /(name|title)$/.test(words(field)) ? (texts.length > 60 ? 2 : 1) : 0) +
    (isLastColumn && texts.length === 2 ? 2.5 : 0) -
    0.4 * depth(field)
  );
}

const isFlag = ({ texts }: Classified) => texts.every((text) => /^(true|false|yes|no|[ynft01])$/i.test(text));

/** The same column by a longer way, such as a payment's clerk and the manager of its customer's shop. */
const isDetour = (a: Classified, b: Classified) =>
  a.field.column === b.field.column &&
  Math.max(depth(a.field), depth(b.field)) > 1 &&
  share(a.texts, (text) => b.texts.includes(text)) > 0.9 &&
  !GROUPING.test(words(a.field));

/** `joined` names the key fields whose tables are on the page: their names say more than they do. */
export function chooseDimensions(all: Classified[], joined: Set<string>): Classified[] {
  const last = all.filter(({ field }) => !field.join).at(-1);
  const hasTime = all.some(({ role }) => role === "time");
  const candidates = all.filter((one) => {
    const { field, role, texts } = one;
    if (texts.length < 2 || fill(one) < 0.05 || joined.has(field.name)) return false;
    if (role === "category") return true;
    if (hasTime && /\b(year|quarter|month|week|day)$/.test(words(field))) return false;
    return (role === "code" || role === "key") && repeats(one) && !(field.join && isNumber(field));
  });
  const scores = new Map(candidates.map((one) => [one, dimensionScore(one, one === last)]));
  const chosen: Classified[] = [];
  let left = candidates;
  while (left.length && chosen.length < DIMENSIONS) {
    const siblings = ({ field }: Classified) => chosen.filter((one) => field.join && one.field.join === field.join);
    const flags = chosen.filter(isFlag).length;
    const [next] = best(left, (one) => scores.get(one)! - 1.2 * siblings(one).length - (isFlag(one) ? 0.3 * flags : 0));
    if (chosen.length > 0 && scores.get(next)! < (chosen.length < 2 ? 2 : 3.5)) break;
    chosen.push(next);
    // One board of single rows is enough.
    left = left.filter((one) => one !== next && !isEquivalent(one, next) && (repeats(one) || repeats(next)));
    left = left.filter((one) => !isDetour(one, next));
  }
  return chosen;
}

const ENTITY_TIME = /updat|modif|hire|sign|since|regist|launch|releas|found|opened|year/;

/** Undefined where no field says when a row happened: a customer's birthday does not date an order. */
export function chooseTime(all: Classified[], partitioning?: string | null, table = ""): Field | undefined {
  const candidates = all.filter(({ field, role, texts, filled }) => {
    const mayGetMore = (field.time === "native" && !/updat|modif/.test(words(field))) || field.monthColumn;
    const isUniform = texts.length < 2 && filled > 1 && !mayGetMore;
    const describesEntity = /birth|\bdob\b/.test(words(field)) || (field.join && ENTITY_TIME.test(words(field)));
    return role === "time" && !isUniform && !describesEntity;
  });
  const score = (one: Classified) =>
    (one.field.name === partitioning ? 4 : 0) +
    Math.round(20 * fill(one)) / 20 -
    (/updat|modif|requir|due|expir/.test(words(one.field)) ? 0.5 : 0) -
    (one.field.time === "native" ? 0 : one.field.time === "year" ? 0.3 : 0.1) -
    (one.texts.length < 2 ? 0.6 : 0) -
    0.4 * depth(one.field);
  const keys = all.filter((one) => one.role === "key" && repeats(one));
  const ownness = (one: Classified) =>
    4 * Number(!one.field.join) +
    2 * Number(stems(table).includes(words(one.field).split(" ")[0])) +
    Number(!keys.some((key) => determines(key, one)));
  // A tie goes to the time of the table itself: `invoice_date` in `invoices`, and not one that a customer determines.
  return best(best(candidates, ownness), score)[0]?.field;
}
