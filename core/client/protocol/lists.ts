/** A program that holds, or waits for, an entry of a list. */
export interface ListedProcess {
  readonly nodeId: number;
  /** Missing or 0 if it is unknown. */
  readonly pid?: number | undefined;
  readonly program?: string | undefined;
  /** For example the lock mode. */
  readonly note?: string | undefined;
}

/** Of many processes a cell has only the first. */
export type ShownCell = string | number | { readonly processes: readonly ListedProcess[]; readonly count: number };

export interface ListQuery {
  /** Missing: the lists of all services. */
  readonly service?: string;
  /** Missing: the lists of all names. */
  readonly name?: string;
  /** Only entries whose name contains this text, ignoring case. */
  readonly search: string;
  readonly skip: number;
  readonly limit: number;
}

/** A page of a service's list, as `chorale list` and the web page show it. */
export interface ListView {
  readonly service: string;
  readonly name: string;
  readonly title: string;
  readonly columns: readonly string[];
  /** The number of all entries, whether they match or not. */
  readonly size: number;
  readonly rows: readonly (readonly ShownCell[])[];
  /** Further entries match. */
  readonly more: boolean;
}
