# Devise with "remember me", on a database that all instances share.
require 'devise/orm/active_record'
Devise.stretches = 1

class User < ActiveRecord::Base
  devise :database_authenticatable, :rememberable, authentication_keys: [:name]

  # SQLite would wait for its lock while it holds Ruby's, which the transaction of another thread needs.
  def self.exclusively
    return yield if Thread.current[:has_lock]

    File.open("#{ENV.fetch('SHARED')}/lock", 'w') do |file|
      Thread.current[:has_lock] = file.flock(File::LOCK_EX)
      yield
    ensure
      Thread.current[:has_lock] = nil
    end
  end

  def with_transaction_returning_status = User.exclusively { super }
end

User.exclusively do
  User.connection.execute('PRAGMA journal_mode = WAL')
  User.connection.execute(<<~SQL)
    CREATE TABLE IF NOT EXISTS users
      (id INTEGER PRIMARY KEY, name TEXT, encrypted_password TEXT, remember_created_at DATETIME)
  SQL
end

def draw_logins(routes)
  routes.devise_for :users, skip: :all
  routes.devise_scope(:user) { routes.get '/login/:name' => 'sessions#create' }
end

class ApplicationController
  private

  def user_name = current_user&.name
end

class SessionsController < Devise::SessionsController
  prepend_before_action do
    request.params[:user] = { name: params[:name], password: params[:password], remember_me: params[:remember] }
  end

  # After a GET, Devise would render a template.
  def respond_with(*) = head(:ok)
end

class PagesController
  include Devise::Controllers::Rememberable

  def logout = sign_out
  def again = sign_in(current_user, force: true)
  def start = bypass_sign_in(named(word))
  def second_factor = sign_in(named(session.delete(:first_factor)))
  def return = sign_in(named(session.delete(:administrator)))
  def odd_user = sign_in(User.first.tap { |user| user.define_singleton_method(:to_key) { [{}] } })

  # The ID is random, because the variants of one run share a cluster. Parallel first logins would each set
  # `remember_created_at`, and Devise would then reject the earlier ones' cookies.
  def register
    user = User.create!(id: SecureRandom.rand(2**48), name: word, password: 'secret', remember_created_at: Time.now)
    render json: { id: user.id }
  end

  def machine
    holdfast_logins.mark_as_machine
    sign_in(named(word))
  end

  def relogin
    user = current_user
    sign_out
    sign_in(user)
  end

  def impersonate
    session[:administrator] = user_name
    sign_in(named(word))
  end

  def token
    sign_in(named(request.authorization.delete_prefix('Bearer ')), store: false)
    render json: { user: user_name }
  end

  # A new password invalidates Devise's own cookie.
  def password
    was_remembered = remember_me_is_active?(current_user)
    current_user.update!(password: word)
    bypass_sign_in(current_user)
    remember_me(current_user) if was_remembered
  end

  private

  def named(name) = User.find_by!(name:)
end
