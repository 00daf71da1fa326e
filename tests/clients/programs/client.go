// SPDX-License-Identifier: Apache-2.0

// Uses the Go client of openapi-generator; see services_clients.py.
package main

import (
	"context"
	"encoding/json"
	"log"
	"net/http"
	"os"
	"reflect"
	"strconv"
	"strings"

	api "github.com/GIT_USER_ID/GIT_REPO_ID"
)

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](value T, _ *http.Response, err error) T {
	check(err)
	return value
}

func read(ctx context.Context, client *api.APIClient, name, id string) any {
	method := reflect.ValueOf(client.AdministrationAPI).MethodByName(strings.ToUpper(name[:1]) + name[1:])
	arguments := []reflect.Value{reflect.ValueOf(ctx)}
	if number, err := strconv.Atoi(id); err == nil {
		arguments = append(arguments, reflect.ValueOf(number).Convert(method.Type().In(1)))
	} else if id != "" {
		arguments = append(arguments, reflect.ValueOf(id))
	}
	results := method.Call(arguments)[0].MethodByName("Execute").Call(nil)
	if !results[2].IsNil() {
		log.Panic(name, ": ", results[2].Interface())
	}
	return results[0].Interface()
}

func operations(groups ...any) (names []string) {
	for _, group := range groups {
		for index := range reflect.TypeOf(group).NumMethod() {
			names = append(names, reflect.TypeOf(group).Method(index).Name)
		}
	}
	return names
}

func main() {
	configuration := api.NewConfiguration()
	configuration.Servers = api.ServerConfigurations{{URL: os.Args[1]}}
	client := api.NewAPIClient(configuration)
	contract, administration, anonymous := client.ContractAPI, client.AdministrationAPI, context.Background()

	credentials := api.NewCredentials("admin@example.com", "verysecret")
	login, response, err := contract.Handle(anonymous).HandleRequest(api.HandleRequest{Action: "auth", Auth: credentials}).Execute()
	check(err)
	user := context.WithValue(anonymous, api.ContextAccessToken, response.Header.Get("X-Flexi-Token"))
	seen := map[string]any{"login": login, "me": must(contract.Me(user).Execute()).Data.Email}

	entry := api.HandleRequest{Action: "log", Ack: api.Ack("stored").Ptr(), Log: api.NewLogEntry("event", "Grüße")}
	must(contract.Handle(anonymous).HandleRequest(entry).IdempotencyKey("entry").Execute())
	seen["receipt"] = must(administration.GetReceipt(user, "entry").Execute()).Data.State
	mail := api.NewMail(api.Addresses{ArrayOfString: &[]string{"ann@example.com", "bob@example.com"}}, "Hello")
	mail.SetBcc(api.Addresses{String: api.PtrString("archive@example.com")})
	mail.SetMessage("Hello")
	seen["mail"] = must(contract.Send(anonymous).Mail(*mail).IdempotencyKey("letter").Execute()).Message

	order := api.HandleRequest{Action: "orders", AdditionalProperties: map[string]any{"orders": json.RawMessage(os.Args[2])}}
	_, response, _ = contract.Handle(anonymous).HandleRequest(order).Execute()
	seen["anonymous"] = response.StatusCode
	seen["order"] = must(contract.Handle(user).HandleRequest(order).Execute())
	newUser := api.CreateUserRequest{Email: "ada@example.com", Password: "a long password", Active: &api.Active{Bool: api.PtrBool(false)}}
	seen["new_user_active"] = must(administration.CreateUser(user).CreateUserRequest(newUser).Execute()).Data.Active

	for _, argument := range os.Args[3:] {
		name, id, _ := strings.Cut(argument, "=")
		seen[name] = read(user, client, name, id)
	}
	seen["operations"] = operations(contract, administration, client.AccountsAPI, client.WebhooksAPI, client.ProcessAPI)
	check(json.NewEncoder(os.Stdout).Encode(seen))
}
