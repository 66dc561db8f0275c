import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { type handleUnaryCall, Server as GrpcServer, ServerCredentials } from '@grpc/grpc-js';
import protobuf from 'protobufjs';

/** The subset of the OTLP protos that these tests read. */
const request = protobuf
  .parse(
    `syntax = "proto3";
    message Request { repeated ResourceSpans resource_spans = 1; }
    message ResourceSpans { Resource resource = 1; repeated ScopeSpans scope_spans = 2; }
    message Resource { repeated KeyValue attributes = 1; }
    message ScopeSpans { repeated Span spans = 2; }
    message Span {
      bytes trace_id = 1; bytes span_id = 2; bytes parent_span_id = 4; string name = 5;
      repeated KeyValue attributes = 9; Status status = 15;
    }
    message KeyValue { string key = 1; Value value = 2; }
    message Value { string string_value = 1; }
    message Status { string message = 2; int32 code = 3; }`,
  )
  .root.lookupType('Request');

interface KeyValue {
  readonly key: string;
  readonly value: { readonly stringValue: string };
}

interface Request {
  readonly resourceSpans: readonly {
    readonly resource: { readonly attributes: readonly KeyValue[] };
    readonly scopeSpans: readonly { readonly spans: readonly SentSpan[] }[];
  }[];
}

interface SentSpan {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId: string;
  readonly name: string;
  readonly attributes: readonly KeyValue[];
  readonly status: { readonly code: number; readonly message: string } | null;
}

export interface ReceivedSpan extends Omit<SentSpan, 'attributes'> {
  readonly attributes: Readonly<Record<string, string>>;
  readonly resource: Readonly<Record<string, string>>;
}

/** A fake trace collector. It accepts OTLP over HTTP and gRPC, and stores the spans that it receives. */
export class OtlpDouble {
  readonly spans: ReceivedSpan[] = [];
  private readonly grpcServer = new GrpcServer();
  private grpcPort = 0;

  private constructor(private readonly server: Server) {}

  static async start(): Promise<OtlpDouble> {
    const server = createServer();
    const double = new OtlpDouble(server);
    server.on('request', (message, response) => {
      void buffer(message).then((body) => {
        if (message.url === '/v1/traces') double.take(body);
        response.writeHead(message.url === '/v1/traces' ? 200 : 404).end();
      });
    });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    await double.startGrpc();
    return double;
  }

  get endpoint(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  get grpcEndpoint(): string {
    return `http://127.0.0.1:${this.grpcPort}`;
  }

  stop(): void {
    this.grpcServer.forceShutdown();
    this.server.close();
    this.server.closeAllConnections();
  }

  private async startGrpc(): Promise<void> {
    const bytes = (message: Buffer): Buffer => message;
    const method = {
      path: '/opentelemetry.proto.collector.trace.v1.TraceService/Export',
      requestStream: false,
      responseStream: false,
      requestSerialize: bytes,
      requestDeserialize: bytes,
      responseSerialize: bytes,
      responseDeserialize: bytes,
    };
    const answer: handleUnaryCall<Buffer, Buffer> = ({ request: body }, callback) => {
      this.take(body);
      callback(null, Buffer.alloc(0));
    };
    this.grpcServer.addService({ Export: method }, { Export: answer });
    this.grpcPort = await new Promise((resolve, reject) => {
      this.grpcServer.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, port) => {
        if (error === null) resolve(port);
        else reject(error);
      });
    });
  }

  private take(body: Buffer): void {
    const options = { bytes: String, defaults: true, arrays: true };
    const { resourceSpans } = request.toObject(request.decode(body), options) as Request;
    for (const { resource, scopeSpans } of resourceSpans) {
      const common = { resource: textsOf(resource.attributes) };
      for (const span of scopeSpans.flatMap(({ spans }) => spans))
        this.spans.push({ ...span, ...idsOf(span), ...common, attributes: textsOf(span.attributes) });
    }
  }
}

/** Converts a span's ids to hex, the form that the traceparent header uses. */
function idsOf({
  traceId,
  spanId,
  parentSpanId,
}: SentSpan): Pick<SentSpan, 'traceId' | 'spanId' | 'parentSpanId'> {
  const hex = (id: string): string => Buffer.from(id, 'base64').toString('hex');
  return { traceId: hex(traceId), spanId: hex(spanId), parentSpanId: hex(parentSpanId) };
}

function textsOf(attributes: readonly KeyValue[]): Record<string, string> {
  return Object.fromEntries(attributes.map(({ key, value }) => [key, value.stringValue]));
}
