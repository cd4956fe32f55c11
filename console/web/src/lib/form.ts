import { type ChangeEvent, useState } from "react";

export type Form<T> = ReturnType<typeof useForm<T>>;

/** Holds a form's values, and returns the props that tie one of Mantine's inputs to a field. */
export function useForm<T>(initial: T) {
  const [values, setValues] = useState(initial);
  const set = (field: keyof T, value: unknown) => setValues((old) => ({ ...old, [field]: value }));
  return {
    values,
    set,
    /** For inputs that report their value. */
    value: <K extends keyof T>(field: K) => ({
      value: values[field],
      onChange: (value: unknown) => set(field, value),
    }),
    /** For inputs that report an event. */
    text: <K extends keyof T>(field: K) => ({
      value: values[field],
      onChange: (event: ChangeEvent<HTMLInputElement | HTMLSelectElement>) =>
        set(field, event.target.value),
    }),
    check: (field: keyof T) => ({
      checked: Boolean(values[field]),
      onChange: (event: ChangeEvent<HTMLInputElement>) => set(field, event.target.checked),
    }),
  };
}
