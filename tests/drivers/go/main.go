// Command drivers uses pgx or GORM against the database that PGHOST etc. name.
package main

import (
	"log"
	"os"
	"reflect"
)

func must(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func get[T any](value T, err error) T {
	must(err)
	return value
}

func expect(got, want any) {
	if !reflect.DeepEqual(got, want) {
		log.Panicf("got %#v, want %#v", got, want)
	}
}

func main() {
	map[string]func(){"pgx": withPgx, "gorm": withGorm}[os.Args[1]]()
}
