# frozen_string_literal: true

require_relative 'application'
require 'minitest/mock'

module Accounts
  def self.included(test)
    test.setup { [User, Admin].each { |model| model.create!(id: 1, email: 'ann@example.com', password: 'secret') } }
    test.teardown do
      [User, Admin, Clerk].each(&:delete_all)
      %i[user admin clerk].product([1, 2, 'holdfast-impersonator:admin:1']) do |scope, id|
        Holdfast::Logins.end_all_devices(id, scope:)
      end
    end
  end
end

module Browsers
  def log_in(scope, browser = self, **more)
    browser.post "/#{scope}s/sign_in", params: { scope => { email: 'ann@example.com', password: 'secret', **more } }
  end

  def users(browser = self)
    browser.get '/'
    browser.response.parsed_body
  end

  def devices(scope)
    post '/devices', params: { scope: }
    response.parsed_body
  end

  def another_browser(cookies = {})
    ActionDispatch::Integration::Session.new(Shop).tap do |browser|
      cookies.to_hash.each { |name, value| browser.cookies[name] = value }
    end
  end

  # The records that the block creates.
  def created(&)
    store = Holdfast::Logins.settings.instance_variable_get(:@store)
    create = store.method(:create)
    [].tap { |all| store.stub(:create, ->(records) { create.call(records.each { all << _1 }) }, &) }
  end

  def with_settings(**settings, &)
    Holdfast::Logins.stub(:settings, Holdfast::Logins::Settings.new(Shop.config.holdfast_logins.merge(settings)), &)
  end
end
