// A trace as the server tells it. Types only.
import type {
  AttributeValue as Value,
  Attribute,
  SpanEvent,
  SpanLink,
  Span,
  SpanResource as Resource,
  TraceData,
} from '../../api/types.ts';

export type { Value, Attribute, SpanEvent, SpanLink, Span, Resource, TraceData };
