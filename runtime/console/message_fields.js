// Form controls for protobuf fields, and the JSON that their input stands for.
import {ApiError} from './api.js';
import {h} from './dom.js';
import {field, muted} from './widgets.js';

/** @typedef {import('./types.js').RegionSchema} Schema */
/** @typedef {import('./types.js').Field} Field */

const INTEGER = /^([su]?int|s?fixed)(32|64)$/;
const EXAMPLE_DEPTH = 2;

/** Examples of the types that are strings with a special syntax. */
const TEXT_FORMS = new Map([
  ['bytes', 'base64'],
  ['google.protobuf.Timestamp', '2030-01-31T12:00:00Z'],
  ['google.protobuf.Duration', '1.5s'],
  ['google.protobuf.FieldMask', 'first,second'],
]);

// A control's name hides the form's property of that name, and fields have arbitrary names.
const controlName = (/** @type {string} */ name) => `field.${name}`;

/** @param {Schema} schema @param {string} type */
const isComposite = (schema, type) => !TEXT_FORMS.has(type) &&
  (/^(repeated |map<)/.test(type) || Boolean(schema.types[type]?.fields));

/** @param {Schema} schema @param {string} type @returns {unknown} */
function example(schema, type, depth = 0) {
  const [, item] = /^repeated (.+)/.exec(type) ?? [];
  if (item) return [example(schema, item, depth)];
  const [, key, value] = /^map<(.+), (.+)>/.exec(type) ?? [];
  if (key) return {[String(example(schema, key))]: example(schema, value, depth)};
  if (TEXT_FORMS.has(type)) return TEXT_FORMS.get(type);
  const {fields, values} = schema.types[type] ?? {};
  if (fields && /^google\.protobuf\.\w+Value$/.test(type)) return example(schema, fields[0].type);
  if (fields)
    return Object.fromEntries((depth < EXAMPLE_DEPTH ? fields : []).map(inner =>
      [inner.name, example(schema, inner.type, depth + 1)]));
  return values?.[0] ?? (type === 'bool' ? false : type === 'string' ? 'text' : 0);
}

/** @param {Schema} schema @param {string} type @param {string} name */
function control(schema, type, name) {
  const choices = type === 'bool' ? ['true', 'false'] : schema.types[type]?.values;
  if (choices)
    return h('select', {name},
      ['', ...choices].map(value => h('option', {value}, value || 'not set')));
  if (isComposite(schema, type))
    return h('textarea', {name, rows: 3, placeholder: JSON.stringify(example(schema, type))});
  if (INTEGER.test(type))
    return h('input', {name, pattern: '-?[0-9]+', title: 'A whole number', placeholder: '0'});
  return h('input', {name, placeholder: TEXT_FORMS.get(type)});
}

/** @param {Schema} schema @param {Field} description */
export const fieldControl = (schema, {name, type, oneof}) => field(
  [h('strong', {}, name), ' ', muted([type, isComposite(schema, type) && ', as JSON',
    oneof && `, one of ${oneof}`])],
  control(schema, type, controlName(name)));

/**
 * Builds the JSON from text, because JavaScript's numbers would round 64-bit integers.
 * Protobuf accepts every number as a string. Empty controls leave their fields unset.
 * @param {Schema} schema @param {Field[]} fields @param {Record<string, string>} values
 */
export function encodeMessage(schema, fields, values) {
  const members = fields.flatMap(({name, type}) => {
    const text = values[controlName(name)];
    if (!text) return [];
    if (type !== 'bool' && !isComposite(schema, type)) return `"${name}":${JSON.stringify(text)}`;
    try {
      JSON.parse(text);
    } catch (error) {
      throw new ApiError(`${name} is not valid JSON`, 400, String(error));
    }
    return `"${name}":${text}`;
  });
  return `{${members.join(',')}}`;
}
